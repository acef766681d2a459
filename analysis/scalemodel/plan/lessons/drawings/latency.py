"""The drawings of the responses that one request waits for."""

from .... import charts
from ....display import PALETTE, Answer, Shown

NORMAL_RESPONSE_MS = 1.2
RESPONSES_MS = {"replica A": 0.8, "replica B": 12.0, "replica C": 1.6, "replica D": 1.1, "replica E": 2.3}


def _hedged_read(stall_ms: float = 25, delay_ms: float = 3) -> Answer:
    """Draw a read that needs two responses, of which one stalls."""
    hedged_ms = min(stall_ms, delay_ms + NORMAL_RESPONSE_MS)
    spare_ms = NORMAL_RESPONSE_MS if delay_ms < stall_ms else 0  # a read that has ended sends no hedge
    title = "Drawing: a hedged read that needs two responses"
    with charts.chart(title, x="time since the read was sent (ms)", height=3.0) as ax:
        ax.barh("replica A", NORMAL_RESPONSE_MS, height=0.5, color=PALETTE[0])
        ax.barh("replica B (stalls)", stall_ms, height=0.5, color=PALETTE[3])
        ax.barh("replica C (spare)", spare_ms, left=delay_ms, height=0.5, color=PALETTE[2])
        ax.plot([0, delay_ms], [2, 2], color="0.4", linestyle=":", label="hedge delay")
        ax.axvline(hedged_ms, color=PALETTE[2], linestyle="-", label="done, hedged")
        ax.axvline(stall_ms, color=PALETTE[3], linestyle="--", label="done, not hedged")
        ax.set(xlim=(0, 1.08 * max(stall_ms, delay_ms)), ylim=(2.6, -0.6))
        ax.grid(visible=False, axis="y")
    return Answer(f"In this drawing, the read takes {hedged_ms:g} ms with hedging and {stall_ms:g} ms without.")


def hedged_read() -> Shown | None:
    """Show a read with a stalled replica and a hedge, with sliders."""
    return charts.sliders(
        _hedged_read,
        stall_ms=charts.Slider("length of the stall", [2, 5, 10, 25, 50], "{} ms"),
        delay_ms=charts.Slider("hedge delay", [0, 1, 3, 10, 20], "{} ms"),
    )


def _responses(needed: int = 2, spare: int = 1) -> Answer:
    """Draw the responses to a request, and the time at which it has enough of them."""
    names = list(RESPONSES_MS)[: needed + spare]
    times = sorted(RESPONSES_MS[name] for name in names)
    done = times[needed - 1]
    title = f"Drawing: ask {needed + spare}, wait for {needed}"
    with charts.chart(title, x="time since the request was sent (ms)", height=2.8) as ax:
        for name in names:
            ax.barh(name, RESPONSES_MS[name], height=0.5, color=PALETTE[0] if RESPONSES_MS[name] <= done else "0.75")
        ax.axvline(done, color="black", linestyle="--", label="request done (grey responses are spare)")
        ax.set_xlim(0, 13)
        ax.invert_yaxis()
        ax.grid(visible=False, axis="y")
    return Answer(f"In this drawing, the request takes {done:g} ms, and the slowest response {times[-1]:g} ms.")


def spare_responses() -> Shown | None:
    """Show a request that asks more replicas than it waits for, with sliders."""
    return charts.sliders(
        _responses,
        needed=charts.Slider("responses needed", [1, 2, 3]),
        spare=charts.Slider("spare responses", [0, 1, 2]),
    )
