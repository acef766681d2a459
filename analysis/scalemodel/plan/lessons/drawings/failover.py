"""The drawings of the phases of a failover."""

from .... import charts
from ....display import PALETTE, Shown

HEARTBEAT_SECONDS = 0.1
VOTE_SECONDS = 0.02
LOCK_RENEWAL_SECONDS = 10


def election() -> Shown | None:
    """Show the timers of two followers, of which the shorter one starts an election."""
    shown: Shown | None = charts.sliders(
        draw_election, timeout=charts.Slider("timeout (T)", [0.2, 0.5, 1.0, 2.0], "{:g} s")
    )
    return shown


def standby() -> Shown | None:
    """Show a standby that waits for the lock of its primary."""
    shown: Shown | None = charts.sliders(
        draw_standby,
        lock_s=charts.Slider("lifetime of the lock", [20, 30, 60], "{} s"),
        promotion_s=charts.Slider("promotion and replay", [1, 10, 30, 60], "{} s"),
    )
    return shown


def draw_election(timeout: float = 1.0) -> Shown:
    """Draw an election whose leader failed halfway between two heartbeats, and return the durations."""
    last_heartbeat = -HEARTBEAT_SECONDS / 2
    first_timer = 1.3 * timeout
    vote_start = last_heartbeat + first_timer
    phases = ["timer of follower A", "timer of follower B", "A is elected", "no leader"]
    starts = [last_heartbeat, last_heartbeat, vote_start, 0]
    durations = [first_timer, 1.7 * timeout, VOTE_SECONDS, vote_start + VOTE_SECONDS]
    title = "Drawing: the shortest timer ends the wait"
    with charts.chart(title, x="seconds since the leader failed", height=2.8) as ax:
        ax.barh(phases, durations, 0.5, starts, color=[PALETTE[0], "0.75", PALETTE[2], PALETTE[3]], linewidth=0)
        ax.invert_yaxis()
        ax.grid(visible=False, axis="y")
    return charts.table({"phase": phases, "duration (s)": durations})


def draw_standby(lock_s: int = 30, promotion_s: int = 1) -> Shown:
    """Draw a promotion whose primary failed halfway between two renewals of its lock, and return the durations."""
    last_renewal = -LOCK_RENEWAL_SECONDS // 2
    expiry = last_renewal + lock_s
    phases = ["lock of the primary", "standby is promoted", "no primary"]
    durations = [lock_s, promotion_s, expiry + promotion_s]
    title = "Drawing: a standby waits until the lock expires"
    with charts.chart(title, x="seconds since the primary failed", height=2.4) as ax:
        ax.barh(phases, durations, 0.5, [last_renewal, expiry, 0], color=[PALETTE[0], PALETTE[2], PALETTE[3]])
        ax.invert_yaxis()
        ax.grid(visible=False, axis="y")
    return charts.table({"phase": phases, "duration (s)": durations})
