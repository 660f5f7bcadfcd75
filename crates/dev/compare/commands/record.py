"""Records the answers of Debian's pcs or crmsh to generated command sequences.

usage: record.py pcs|crm FIRST_SEED SEQUENCES > ANSWERS
"""

import importlib
import json
import os
import random
import sys
import tempfile
import traceback
from collections.abc import Callable
from pathlib import Path

import generate

HERE = Path(__file__).parent
LENGTH = 20


def load(dialect: str) -> Callable[[], int | None]:
    """Import the tool once: that is most of the cost of a command."""
    if dialect == "pcs":
        app = importlib.import_module("pcs.app")
        return lambda: app.main(sys.argv[1:])
    importlib.import_module("crmsh.log").setup_logging()
    for module in ("cibconfig", "ui_root"):
        importlib.import_module(f"crmsh.{module}")
    run: Callable[[], int | None] = importlib.import_module("crmsh.main").run
    return run


def run_forked(tool: Callable[[], int | None], argv: list[str]) -> int:
    """Run the tool in a child, with its output in the files `out` and `err`."""
    if child := os.fork():
        return os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
    os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
    for number, name in ((1, "out"), (2, "err")):
        os.dup2(os.open(name, os.O_WRONLY | os.O_CREAT | os.O_TRUNC), number)
    sys.argv = argv
    code: object = 1
    try:
        code = tool()
    except SystemExit as end:
        code = end.code
    except Exception:  # noqa: BLE001 (a crash is an answer too)
        traceback.print_exc()
    sys.stdout.flush()
    sys.stderr.flush()
    os._exit(code if isinstance(code, int) else int(code is not None))


def record(dialect: str, seeds: range) -> None:
    """Print one line of JSON for each command."""
    cib = Path("cib.xml").absolute()
    os.environ.update(CIB_file=str(cib), HOME=str(cib.parent))
    tool = load(dialect)
    templates = (HERE / f"{dialect}.txt").read_text().splitlines()[1:]
    program = ["pcs", "-f", "cib.xml"] if dialect == "pcs" else ["crm"]
    for seed in seeds:
        rng = random.Random(seed)
        cib.write_text((HERE / "start.xml").read_text())
        for step in range(LENGTH):
            before = cib.read_text()
            argv = program + generate.command(rng.choice(templates), before, rng)
            answer = {
                "name": f"{seed}.{step}",
                "argv": argv,
                "before": before,
                "code": run_forked(tool, argv),
                "after": cib.read_text(),
                "out": Path("out").read_text(),
                "err": Path("err").read_text(),
            }
            print(json.dumps(answer), flush=True)


if __name__ == "__main__":
    first, count = map(int, sys.argv[2:])
    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        record(sys.argv[1], range(first, first + count))
