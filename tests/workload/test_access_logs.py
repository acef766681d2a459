"""The objects of an access log: their whole sizes, and their sites."""

from concurrent.futures import ThreadPoolExecutor

import numpy as np
import pytest
from http_logs import access_line, saved

from scalemodel._tables import Text
from scalemodel.cache import miss_ratio_curve, read_lru_curve
from scalemodel.workload import Trace, count_keys
from scalemodel.workload.response_sizes import whole_sizes
from scalemodel.workload.traced import Recording


def read(tmp_path, responses):
    """Read a path, a size, and optionally a status and a method for each second."""
    lines = [
        access_line(*[*response, *[200, "GET"][len(response) - 2 :]], second)
        for second, response in enumerate(responses)
    ]
    return Trace.read(saved(tmp_path, lines))


def size_for(trace, miss_ratio):
    return miss_ratio_curve(trace, by="bytes", sizes=np.arange(1, 400) * trace.footprint_bytes // 200).size_for(
        miss_ratio
    )


@pytest.mark.parametrize("short_response", [(2, 206), (900_000, 206), (2, 200), (250, 304), (250, 200, "HEAD")])
def test_a_short_response_does_not_make_its_object_smaller(tmp_path, short_response):
    responses = [(f"/{file}.mp3", *response) for file in range(5) for response in (short_response, (10**6,))]
    trace = read(tmp_path, responses * 10)
    assert trace.sizes.tolist() == [10**6] * 100
    assert size_for(trace, 0.1) == 5 * 10**6


def test_the_whole_response_can_be_in_another_file(tmp_path):
    saved(tmp_path, [access_line("/a", 2, 206, second=second) for second in (0, 1)], "a.log")
    saved(tmp_path, [access_line("/a", 10**6, second=second) for second in (2, 3)], "b.log")
    assert Trace.read(tmp_path).sizes.tolist() == Recording.read(tmp_path).trace.sizes.tolist() == [10**6] * 4


def test_a_podcast_needs_its_whole_episodes(tmp_path):
    """Players probe two bytes, fetch ranges, and abort after a buffer that always has the same length."""
    random = np.random.default_rng(0)
    episodes = random.zipf(1.5, 1500) % 20
    sizes = 30_000_000 + 1_000_000 * episodes
    kinds = [lambda size: (size, 200), lambda _: (2, 206), lambda _: (65_536, 200), lambda size: (size // 3, 206)]
    choices = np.append(np.zeros(20, int), random.choice(4, 1480, p=[0.15, 0.3, 0.45, 0.1]))
    episodes[:20] = range(20)
    sizes[:20] = 30_000_000 + 1_000_000 * episodes[:20]
    rows = list(zip(episodes, sizes, choices, strict=True))[::-1]
    trace = read(tmp_path, [(f"/{episode}.mp3", *kinds[choice](size)) for episode, size, choice in rows])
    assert trace.sizes.tolist() == sizes[::-1].tolist()


@pytest.mark.parametrize(
    "odd_responses", [[(900_000,)], [(900_000, 200, "POST")], [(60_000, 500)], [(24_000,)] * 3, [(2020,), (1980,)]]
)
def test_a_few_long_responses_do_not_inflate_a_page(tmp_path, odd_responses):
    responses = [(f"/{page}", *response) for response in [(2000,)] * 50 + odd_responses for page in range(20)]
    trace = read(tmp_path, responses)
    assert trace.sizes.tolist() == [response[1] for response in responses]
    curve = miss_ratio_curve(trace, by="bytes", sizes=[38_000, 40_000])
    assert curve.miss_ratios[0] > 0.9 > 0.1 > curve.miss_ratios[1]


def test_a_page_can_shrink_and_an_object_need_not_be_sent_whole(tmp_path):
    responses = [("/a", 500_000), ("/a", 60_000), ("/b", 50_000), ("/b", 900), ("/c", 250, 304)]
    assert read(tmp_path, responses).sizes.tolist() == [500_000, 60_000, 50_000, 900, 250]


def test_one_range_shows_a_download_that_is_nearly_always_aborted(tmp_path):
    responses = [("/a", 10**6), ("/a", 2, 206), *[("/a", 65_536)] * 30]
    assert read(tmp_path, responses).sizes.tolist() == [10**6] * 32


def test_the_response_to_a_post_is_not_the_object(tmp_path):
    responses = [("/a", 2000), ("/a", 900_000, 200, "POST"), ("/a", 250, 304)]
    assert read(tmp_path, responses).sizes.tolist() == [2000, 900_000, 2000]


@pytest.mark.parametrize(("column", "first_size"), [("status", 10**6), ("tenant", 2)])
def test_a_table_keeps_its_sizes_unless_a_status_shows_a_range(tmp_path, column, first_size):
    path = saved(tmp_path, [f"key,size,{column}", "a,2,206", "a,1000000,200"], "log.csv")
    assert Trace.read(path).sizes.tolist() == [first_size, 10**6]


def lines_with(prefixes, paths=("/a", "/b"), start=0):
    pairs = [(prefix, path) for prefix in prefixes for path in paths] * 2
    return [access_line(path, 500, second=second, prefix=prefix) for second, (prefix, path) in enumerate(pairs, start)]


@pytest.mark.parametrize(
    "prefix",
    [
        "{}.example:443 192.0.2.7 - -",
        "{}.example 2001:db8::7 - Ann Smith",
        "{}:80 client.isp.example - -",
        "{}.example 203.0.113.1, 10.0.0.2 - -",
        "[pod/web-1/nginx] {}.example:443 192.0.2.7 - -",
        "access.log.1:{}.example:443 192.0.2.7 - -",
    ],
)
def test_equal_paths_of_two_sites_are_different_keys(tmp_path, prefix):
    path = saved(tmp_path, lines_with([prefix.format("shop"), prefix.format("news")]))
    trace = Trace.read(path)
    assert trace.objects == count_keys(path).n == len(read_lru_curve(path).sizes) == 4
    assert trace.names[0] in ("shop.example/a", "shop/a")


@pytest.mark.parametrize(
    "prefixes",
    [
        ["shop.example:80 192.0.2.7 - -", "shop.example:443 192.0.2.7 - -", "Shop.EXAMPLE:443 192.0.2.8 - -"],
        ["203.0.113.1, 10.0.0.2 - -", "203.0.113.2, 10.0.0.3 - -"],
        ["203.0.113.1 10.0.0.2 - -", "203.0.113.2 10.0.0.3 - -", "2001:db8::abcd:1 10.0.0.2 - -"],
        ["[pod/web-1/nginx] 192.0.2.7 - -", "[pod/web-2/nginx] 192.0.2.7 - -"],
        ["web-1 192.0.2.7 - -", "web-2 192.0.2.7 - -"],
        ["2026-06-09T08:00:01.1Z stdout F 192.0.2.7 - -", "2026-06-09T08:00:02.1Z stdout F 192.0.2.7 - -"],
        ["access.log.1:192.0.2.7 - -", "access.log:192.0.2.7 - -"],
        ["Jun  9 08:00:01 web1.example nginx: 192.0.2.7 - -", "Jun  9 08:00:01 web2.example nginx: 192.0.2.7 - -"],
        ["ann.isp.example - -", "bob.isp.example - Bob Smith", "eve.isp.example - Eve - Smith", "192.0.2.7 id -"],
    ],
)
def test_a_log_of_one_site_keeps_its_paths(tmp_path, prefixes):
    path = saved(tmp_path, lines_with(prefixes, ("/a", "/b", "*")))
    trace = Trace.read(path)
    assert trace.names.tolist() == sorted(count_keys(path).keys, key="/a/b*".index) == ["/a", "/b", "*"]
    assert (trace.origin.example_key, trace.origin.fields_of("key")) == ("/a", ("path",))


def test_whole_urls_stay(tmp_path):
    urls = ["http://shop.example/a", "http://news.example/a"]
    assert Trace.read(saved(tmp_path, lines_with(["shop.example:80 192.0.2.7 - -"], urls))).names.tolist() == urls


def test_a_second_site_can_first_appear_in_a_later_block_or_file(tmp_path, monkeypatch):
    paths = [f"/{number}" for number in range(150)]
    shop, news = (f"{site}.example:443 192.0.2.7 - -" for site in ("shop", "news"))
    parts = [lines_with([shop], paths), lines_with([news, shop], paths, start=300)]
    for number, part in enumerate(parts):
        saved(tmp_path / "logs", part, f"{number}.log")
    monkeypatch.setattr(Text.blocks, "__defaults__", (2**14,))
    whole = Trace.read(saved(tmp_path, parts[0] + parts[1]))
    assert whole.objects == 300
    assert Trace.read(tmp_path / "logs").names.tolist() == whole.names.tolist()
    with ThreadPoolExecutor(2) as workers:
        assert read_lru_curve(tmp_path / "logs", rate=0.1, executor=workers).compulsory == pytest.approx(300 / 900)


def test_a_range_takes_the_whole_size_but_a_short_page_keeps_its_own():
    range_then_whole_responses = np.array([3, 1, 1, 1], np.uint8)
    sizes = whole_sizes(np.array([0, 0, 1, 1]), np.array([2, 9000, 500, 9000]), range_then_whole_responses)
    assert sizes.tolist() == [9000, 9000, 500, 9000]
