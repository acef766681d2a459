"""Run the notebooks and the numeric tests as another machine would.

    ./dev elsewhere [--all] [SEED [PYTEST ARGUMENTS]]

Another processor gives other last bits of ``exp(x)``, and another order of equal elements. What hangs on them passes
here and fails on somebody else's fresh clone. In this mode it fails here:

- numpy, glibc and OpenBLAS do without the processor's newer instructions;
- what ``exp``, ``log`` and their kin return is moved by a last bit (`last_bits.c`, which needs Linux and a C compiler);
- unstable sorts and partitions leave equal elements in another order (`free_choices.py`);
- a number in a table is shown as its neighbour is, if that gives another text (`displayed_bits.py`).

The seed is random by default, and is printed so that a failure can be repeated. ``--all`` adds the tests of plans,
and the slow and the weekly tests. ``LAST_BITS=4`` moves results further than real machines do.
"""

import os
import secrets
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from numpy._core._multiarray_umath import __cpu_dispatch__

HERE = Path(__file__).parent
ROOT = HERE.parent.parent

ALL_CORES = ("-n", "logical", "--maxprocesses", "8")

MODELS = "availability cache capacity consensus latency measured quorum replication resilience services workload"
PLANS = "cluster invariants plan planner stores sweeps"
"""The other folders of tests compare names, texts, hashes and counts, or depend on real servers."""


def numeric_paths(*, with_plans: bool) -> list[str]:
    """Return the tests whose results can depend on the processor, and the notebooks."""
    folders = f"{MODELS} {PLANS}" if with_plans else MODELS
    return [*(f"tests/{folder}" for folder in folders.split()), "notebooks"]


def moved_libm(folder: Path, seed: str) -> str:
    """Compile the library that moves last bits; return its path, or nothing where that cannot be done."""
    compiler = os.environ.get("CC", "cc")
    if sys.platform != "linux" or not shutil.which(compiler):
        print("elsewhere: no C compiler, or not Linux: the last bits of exp, log, ... stay as they are")
        return ""
    library = folder / "last_bits.so"
    chosen = [f"-DSEED={seed}", f"-DBITS={os.environ.get('LAST_BITS', '1')}"]
    link = ["-Wl,--no-as-needed", "-lm", "-ldl"]
    subprocess.run(
        [compiler, "-std=c23", "-O2", "-fPIC", "-shared", *chosen, HERE / "last_bits.c", "-o", library, *link],
        check=True,
    )
    return str(library)


def main() -> int:
    """Run pytest in the changed surroundings."""
    flags = ["--all"] if sys.argv[1:2] == ["--all"] else []
    seed, *arguments = sys.argv[1 + len(flags) :] or [str(secrets.randbelow(1_000_000))]
    again = f"elsewhere: seed {seed}, repeat with ./dev elsewhere {' '.join([*flags, seed])}"
    print(again, flush=True)
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        (folder / "sitecustomize.py").write_text(
            "import displayed_bits, free_choices\ndisplayed_bits.install()\nfree_choices.install()\n", encoding="utf-8"
        )
        kernels = folder / "numba"  # compiled ones are taken along, new ones hold moved constants and must not go back
        if (compiled := Path(os.environ.get("NUMBA_CACHE_DIR", "none"))).is_dir():
            shutil.copytree(compiled, kernels)
        surroundings = {
            "ELSEWHERE_SEED": seed,
            "NPY_DISABLE_CPU_FEATURES": " ".join(__cpu_dispatch__),
            "GLIBC_TUNABLES": "glibc.cpu.hwcaps=-AVX2,-FMA,-FMA4",
            "OPENBLAS_CORETYPE": os.environ.get("OPENBLAS_CORETYPE", "Nehalem"),  # some machines need theirs
            "LD_PRELOAD": moved_libm(folder, seed),
            "PYTHONPATH": f"{folder}{os.pathsep}{HERE}",
            "NUMBA_CACHE_DIR": str(kernels),
        }
        paths = numeric_paths(with_plans=bool(flags))
        command = [sys.executable, "-m", "pytest", *flags, *(arguments or [*ALL_CORES, "--nbval", *paths])]
        failed = subprocess.run(command, cwd=ROOT, env=os.environ | surroundings)
    print(again)
    return failed.returncode


if __name__ == "__main__":
    sys.exit(main())
