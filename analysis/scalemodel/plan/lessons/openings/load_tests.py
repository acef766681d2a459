"""The first answer on a load test: for a plan, or for a test without one."""

from dataclasses import dataclass

lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ....display import Stated, axes, format_count
from ...wording.text import joined
from ..context import LessonContext
lazy from ...questions.load_tests import LoadTests
lazy from ...questions.load_tests.measured_node import FittedNode


def load_test_opening(answer: LoadTests, context: LessonContext) -> Stated:
    """Return the opening for the reader's plan, else for the reader's test, and else for the example's test."""
    if context.is_example and answer.found is not None:
        return ThroughputOfTest(answer.found)
    return CapacityForPlan(context.numbers.worked_answer, is_sample=context.is_example)


@dataclass(frozen=True, eq=False, repr=False)
class ThroughputOfTest(Stated):
    """What a load test sustains, where no plan says how many operations a request causes."""

    node: FittedNode

    @property
    def markdown(self) -> str:
        """The throughput of the test and of a node, in bold."""
        sustained = self.node._saturation_rate
        per_node = sustained / self.node.nodes
        return (
            f"The test sustains **{_amount_text(sustained, self.node)} requests/s**, or "
            f"**{format_count(per_node)} operations/s** per node if each request goes to one replica. "
            "Set `plan` to count its replicas and to size a cluster. "
            "The rest of this notebook describes the example and its own test."
        )

    def to_frame(self) -> pd.DataFrame:
        """Return the columns of the fitted values."""
        return self.node.to_frame()

    def plot(self, ax: Axes | None = None) -> Axes:
        """Draw the throughput against the requests in flight."""
        ax = self.node.plot_throughput(axes(ax, height=2.4))
        ax.set(xlabel="requests in flight", ylabel="responses/s")
        ax.set_title("The load test")
        ax.legend(loc="upper left", bbox_to_anchor=(1, 1), frameon=False, fontsize="small")
        return ax


@dataclass(frozen=True, eq=False, repr=False)
class CapacityForPlan(Stated):
    """The size that a measured node needs, or the test to run. `is_sample` says that the test is the packaged one."""

    answer: LoadTests
    is_sample: bool

    @property
    def markdown(self) -> str:
        """The measured capacity, and the decision in bold."""
        answer = self.answer
        decision = f"**{answer.decision}.**"
        if answer.found is None or answer.capacity is None:
            return f"{decision} Enter the results as `log`."
        note = "*The example has a simulated test of one node.*" if self.is_sample else ""
        return joined(note, f"A node sustains {_amount_text(answer.capacity, answer.found)} operations/s.", decision)

    def to_frame(self) -> pd.DataFrame:
        """Return the columns ``quantity`` and ``operations_per_s``: the highest load of a node, and its capacities."""
        answer = self.answer
        rates = {self._load_label: answer._analysis.busiest_node_rate, "assumed capacity": answer.plan.design.capacity}
        if answer.found is not None and answer.capacity is not None:
            rates["measured lower bound" if answer.found.is_lower_bound else "measured capacity"] = answer.capacity
        return pd.DataFrame({"quantity": list(rates), "operations_per_s": list(rates.values())})

    @property
    def _load_label(self) -> str:
        """The name of the highest load, with its situation and its date."""
        analysis = self.answer._analysis
        return f"load of the busiest node{analysis.when}\n({analysis.busiest_situation.label})"

    def plot(self, ax: Axes | None = None) -> Axes:
        """Draw a bar for the load and for each capacity."""
        rows = self.to_frame()
        ax = axes(ax, height=2.2)
        bars = ax.barh(rows["quantity"], rows["operations_per_s"], 0.6)
        ax.bar_label(bars, fmt=format_count, padding=4)
        ax.margins(x=0.15)
        ax.invert_yaxis()
        ax.grid(visible=False, axis="y")
        ax.xaxis.set_major_formatter(lambda rate, _: format_count(rate))
        ax.set_xlabel("operations per second")
        ax.set_title("What one node serves")
        return ax


def _amount_text(rate: float, node: FittedNode) -> str:
    return f"at least {format_count(rate)}" if node.is_lower_bound else format_count(rate)
