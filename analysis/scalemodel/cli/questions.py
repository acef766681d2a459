"""The command that answers one question about a plan."""

import json
from pathlib import Path
from typing import Any

import click

from .arguments import as_json_flag, plan_file, plot_option
from .base import Command, command
from .forecasts import print_forecast
from .output import echo, echo_answer, save
from .plan_values import load_plan, set_option
lazy from ..plan.question_options import describe_options
lazy from ..plan.questions import options_of, question_of


class _AskCommand(Command):
    """A command whose help lists the options of the chosen question."""

    def parse_args(self, context: click.Context, args: list[str]) -> list[str]:
        """Store the positional arguments, so that the help can find the question."""
        context.meta[__name__] = [argument for argument in args if not argument.startswith("-")]
        return super().parse_args(context, args)

    def format_help(self, context: click.Context, formatter: click.HelpFormatter) -> None:
        """Write the help of all questions, or of the one that was typed."""
        if not context.meta.get(__name__):
            return super().format_help(context, formatter)
        question = question_of(context.meta[__name__][0])
        formatter.write_usage(context.command_path, f"{question.name} [OPTIONS] PLAN.toml")
        formatter.write_paragraph()
        with formatter.indentation():
            formatter.write_text(question.asks)
        rows = [
            (
                f"-o {option.name}=VALUE",
                f"{option.meaning}.{f'  [default: {option.default}]' if option.default else ''}",
            )
            for option in describe_options(question)
        ]
        if rows:
            with formatter.section("Options for this question"):
                formatter.write_dl(rows)
        self.format_options(context, formatter)


@command(cls=_AskCommand)
@click.argument("question", metavar="QUESTION")
@plan_file
@click.option(
    "--option",
    "-o",
    "options",
    multiple=True,
    metavar="NAME=VALUE",
    help="Option for the question; `scalemodel ask QUESTION --help` lists them.",
)
@click.option("--all", "everything", is_flag=True, help="Also print the options, and all rows of a long table.")
@plot_option(help="Also save a chart of the answer.")
@set_option
@as_json_flag
def ask(
    question: str,
    path: Path,
    options: tuple[str, ...],
    picture: Path | None,
    as_json: bool,
    overrides: dict[str, Any],
    everything: bool,
) -> None:
    """Answer one question about a plan.

    \b
      load-balance        how evenly is the load spread over the nodes?
      moving-data         how much data moves when a node fails or joins?
      hot-keys            are some keys too hot, and what helps?
      tail-latency        how slow are the slowest requests?
      consistency         how many replicas should a request wait for?
      leader-placement    where should the leader be?
      quorum-systems      is a majority the best quorum?
      cache-size          how big should the cache be?
      cold-cache          can the nodes handle a cold cache?
      replicas-and-zones  how many replicas and zones are needed?
      failover            how long does a failover take?
      data-loss           what is the main risk of data loss, and what helps?
      headroom            how much more load can the cluster take?
      recovery            does the cluster recover by itself after an outage?
      load-tests          how should you load test a node?
      forecast            when does capacity run out, and what should you order?

    \b
    Other names:
      availability        replicas-and-zones
      replication-factor  replicas-and-zones
      hit-rate            cache-size
      quorum-latency      consistency
      durability          data-loss
    """  # noqa: D301  (\b keeps click from wrapping the list)
    question_entry = question_of(question)  # reject a misspelt question before reading the plan
    plan = load_plan(path, overrides)
    if question_entry.name == "forecast":  # the only answer that depends on the clock
        print_forecast(plan, options, picture, as_json=as_json, everything=everything)
        return
    answer = plan._ask(question_entry.name, **options_of(question_entry, options))
    if picture is not None:
        save(answer, picture)
    if as_json:
        echo(json.dumps({"question": question_entry.name} | answer.to_dict(), indent=2))
    else:
        echo_answer(answer.full_text() if everything else str(answer))
