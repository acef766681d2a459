"""The hash functions with which brokers, databases and proxies choose a partition or a server.

Keys and batches are laid out as in `hashing`. A result of 32 bits is in the low half of a uint64.
"""

import numpy as np

from scalemodel._base.jit import in_loop, inlined, kernel

from .hashing import last_bytes, murmur32_finish, murmur32_mix, murmur32_scramble, of_texts, rotate32, word32

U32 = np.uint32
U64 = np.uint64


# --- murmur2, and two dialects of murmur3 -----------------------------------------------------------------------------

MURMUR2_FACTOR = U32(0x5BD1E995)
REPLACEMENT_CHARACTER = 0xFFFD


@in_loop
def murmur2_32_bytes(data, start, stop, seed):
    """MurmurHash2 of ``data[start:stop]``."""
    h = U32(U32(seed) ^ U32(stop - start))
    i = start
    while i + 4 <= stop:
        word = U32(word32(data, i) * MURMUR2_FACTOR)
        h = U32(U32(h * MURMUR2_FACTOR) ^ U32((word ^ (word >> U32(24))) * MURMUR2_FACTOR))
        i += 4
    if i < stop:
        h = U32(U32(h ^ last_bytes(data, i, stop, False)) * MURMUR2_FACTOR)
    h = U32((h ^ (h >> U32(13))) * MURMUR2_FACTOR)
    return U64(h ^ (h >> U32(15)))


@in_loop
def murmur3_spark_bytes(data, start, stop, seed):
    """MurmurHash3_x86_32 as in Spark, which mixes each trailing byte as a whole signed block."""
    h = U32(seed)
    i = start
    while i + 4 <= stop:
        h = murmur32_mix(h, murmur32_scramble(word32(data, i)))
        i += 4
    while i < stop:
        h = murmur32_mix(h, murmur32_scramble(U32(np.int8(data[U64(i)]))))
        i += 1
    return U64(murmur32_finish(U32(h ^ U32(stop - start))))


@in_loop
def code_point(data, start, stop):
    """Decode the UTF-8 character at `start`, and return it with its end. A stray byte is U+FFFD."""
    first = np.int64(data[U64(start)])
    if first < 0x80:
        return first, start + 1
    length = 2 + (first >= 0xE0) + (first >= 0xF0)
    if not 0xC2 <= first <= 0xF4 or start + length > stop:
        return REPLACEMENT_CHARACTER, start + 1
    point = first & (0x7F >> length)
    for i in range(start + 1, start + length):
        if data[i] >> 6 != 2:
            return REPLACEMENT_CHARACTER, i
        point = point << 6 | (data[i] & 0x3F)
    return point, start + length


@in_loop
def murmur3_utf16_bytes(data, start, stop):
    """MurmurHash3_x86_32 of the UTF-16LE form of the UTF-8 text ``data[start:stop]``."""
    h = U32(0)
    i = start
    while i + 2 <= stop and (data[U64(i)] | data[U64(i + 1)]) < 0x80:  # two ASCII characters are one block
        h = murmur32_mix(h, murmur32_scramble(U32(U32(data[U64(i)]) | U32(data[U64(i + 1)]) << U32(16))))
        i += 2
    unit_count = i - start
    pending = 0  # the units of 16 bits that do not fill a block yet
    while i < stop:
        units, i = code_point(data, i, stop)
        is_pair = units > 0xFFFF
        if is_pair:
            units = (0xD7C0 + (units >> 10)) | (0xDC00 + (units & 0x3FF)) << 16
        is_half_full = unit_count & 1
        pending |= units << (16 * is_half_full)
        unit_count += 1 + is_pair
        if is_half_full or is_pair:
            h = murmur32_mix(h, murmur32_scramble(U32(pending)))
            pending >>= 32
    return U64(murmur32_finish(U32(h ^ murmur32_scramble(U32(pending)) ^ U32(2 * unit_count))))


murmur2_32_keys = of_texts(murmur2_32_bytes, seeded=True)
murmur3_spark_keys = of_texts(murmur3_spark_bytes, seeded=True)
murmur3_utf16_keys = of_texts(murmur3_utf16_bytes)


# --- CRC32 ------------------------------------------------------------------------------------------------------------


def _crc32_tables():
    """Return the CRC of each byte that is followed by 0, 1, 2 and 3 zero bytes, ``uint32[4, 256]``."""
    crcs = np.arange(256, dtype=np.uint32)
    tables = []
    for _ in range(4):
        for _ in range(8):
            crcs = (crcs >> 1) ^ (crcs & 1) * U32(0xEDB88320)
        tables.append(crcs)
    return np.array(tables)


CRC32 = _crc32_tables()
BYTE = U64(0xFF)


@in_loop
def crc32_bytes(data, start, stop):
    """CRC32 of ``data[start:stop]``, as in zlib. The four bytes of a word do not wait for each other."""
    crc = U64(0xFFFFFFFF)
    i = start
    while i + 4 <= stop:
        word = crc ^ U64(word32(data, i))
        low = CRC32[3, word & BYTE] ^ CRC32[2, (word >> U64(8)) & BYTE]
        crc = U64(low ^ CRC32[1, (word >> U64(16)) & BYTE] ^ CRC32[0, word >> U64(24)])
        i += 4
    while i < stop:
        crc = (crc >> U64(8)) ^ U64(CRC32[0, (crc ^ U64(data[U64(i)])) & BYTE])
        i += 1
    return crc ^ U64(0xFFFFFFFF)


crc32_keys = of_texts(crc32_bytes)


# --- byte by byte: FNV-1a and sdbm ------------------------------------------------------------------------------------


@in_loop
def fnv1a_32_bytes(data, start, stop):
    """32-bit FNV-1a of ``data[start:stop]``."""
    h = U32(0x811C9DC5)
    for i in range(start, stop):
        h = U32((h ^ U32(data[U64(i)])) * U32(0x01000193))
    return U64(h)


@in_loop
def fnv1a_twemproxy_bytes(data, start, stop):
    """FNV-1a over signed bytes, with the low halves of the 64-bit constants."""
    h = U32(0x84222325)
    for i in range(start, stop):
        h = U32((h ^ U32(np.int8(data[U64(i)]))) * U32(0x1B3))
    return U64(h)


@in_loop
def sdbm_bytes(data, start, stop):
    """32-bit sdbm of ``data[start:stop]``."""
    h = U32(0)
    for i in range(start, stop):
        h = U32(h * U32(65599) + U32(data[U64(i)]))
    return U64(h)


fnv1a_32_keys = of_texts(fnv1a_32_bytes)
fnv1a_twemproxy_keys = of_texts(fnv1a_twemproxy_bytes)
sdbm_keys = of_texts(sdbm_bytes)


# --- Jenkins' lookup3, as in PostgreSQL -------------------------------------------------------------------------------


@inlined
def lookup3_step(a, b, c, bits):
    """Return the new `a` and `c` after one of the six steps of a mix."""
    return U32(U32(a - c) ^ rotate32(c, bits)), U32(c + b)


@in_loop
def lookup3_mix(a, b, c):
    a, c = lookup3_step(a, b, c, 4)
    b, a = lookup3_step(b, c, a, 6)
    c, b = lookup3_step(c, a, b, 8)
    a, c = lookup3_step(a, b, c, 16)
    b, a = lookup3_step(b, c, a, 19)
    c, b = lookup3_step(c, a, b, 4)
    return a, b, c


@in_loop
def lookup3_start(length, seed):
    first = U32(0x9E3779B9 + 3923095 + length)
    if seed == 0:
        return first, first, first
    return lookup3_mix(U32(first + (seed >> U64(32))), U32(first + seed), first)


@in_loop
def lookup3_finish(a, b, c):
    c = U32((c ^ b) - rotate32(b, 14))
    a = U32((a ^ c) - rotate32(c, 11))
    b = U32((b ^ a) - rotate32(a, 25))
    c = U32((c ^ b) - rotate32(b, 16))
    a = U32((a ^ c) - rotate32(c, 4))
    b = U32((b ^ a) - rotate32(a, 14))
    c = U32((c ^ b) - rotate32(b, 24))
    return U64(b) << U64(32) | U64(c)


@in_loop
def lookup3_postgresql_bytes(data, start, stop, seed):
    """PostgreSQL's ``hashtextextended`` of ``data[start:stop]``, in 64 bits."""
    a, b, c = lookup3_start(stop - start, seed)
    i = start
    while i + 12 <= stop:
        a, b, c = lookup3_mix(U32(a + word32(data, i)), U32(b + word32(data, i + 4)), U32(c + word32(data, i + 8)))
        i += 12
    first_words = last_bytes(data, i, min(i + 8, stop), False)
    last_word = last_bytes(data, i + 8, stop, False) << U64(8)
    return lookup3_finish(U32(a + first_words), U32(b + (first_words >> U64(32))), U32(c + last_word))


lookup3_postgresql_keys = of_texts(lookup3_postgresql_bytes, seeded=True)


@kernel
def lookup3_postgresql_u64_keys(keys, seed):
    """PostgreSQL's ``hashint8extended``. It folds a bigint into 32 bits, so that it equals the hash of an integer."""
    a, b, c = lookup3_start(4, seed)
    hashes = np.empty(len(keys), np.uint64)
    for k in range(len(keys)):
        high = keys[k] >> U64(32)
        folded = U32(keys[k] ^ (~high if np.int64(keys[k]) < 0 else high))
        hashes[k] = lookup3_finish(U32(a + folded), b, c)
    return hashes
