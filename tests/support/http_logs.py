"""One workload of whole GETs, written as the logs of several servers, with the roles that a user would name."""

import json

import numpy as np
import pandas as pd

START = 1_772_495_900  # 100 s before the end of 2026-03-02


def whole_gets(requests=600, seed=0):
    """Return one request per second, over midnight, for objects that are replaced over time."""
    numbers = np.arange(requests) // 20 + np.random.default_rng(seed).zipf(1.3, requests) % 60
    dates = pd.to_datetime(START + np.arange(requests), unit="s")
    return pd.DataFrame({"date": dates, "path": [f"/p/{number}" for number in numbers], "bytes": 1000 + 37 * numbers})


def access_line(path, size, status=200, method="GET", second=0, prefix="192.0.2.7 - -"):
    date = pd.Timestamp(START + second, unit="s")
    return f'{prefix} [{date:%d/%b/%Y:%H:%M:%S} +0000] "{method} {path} HTTP/1.1" {status} {size}'


def _nginx(date, path, size):
    return access_line(path, size, second=int(date.timestamp()) - START) + ' "-" "Mozilla/5.0 (X11; Linux)"'


def _squid(date, path, size):
    return (
        f"{date.timestamp():.3f} {size % 90:6} 192.0.2.7 TCP_MISS/200 {size} GET http://shop.example{path} - NONE/- -"
    )


def _cloudfront(date, path, size):
    return f"{date:%Y-%m-%d\t%H:%M:%S}\tFRA2\t{size}\t192.0.2.7\tGET\td1.example\t{path}\t200\t-\tcurl/8.5\t-\t0.002"


def _caddy(date, path, size):
    request = {"remote_ip": "192.0.2.7", "method": "GET", "host": "shop.example", "uri": path}
    request["headers"] = {"User-Agent": ["curl/8.5"], "Accept": ["*/*"]}
    entry = {"level": "info", "ts": date.timestamp(), "msg": "handled request", "request": request}
    return json.dumps(entry | {"duration": 0.002, "size": size, "status": 200}, separators=(",", ":"))


LINE_WRITERS = {"nginx": _nginx, "squid": _squid, "cloudfront": _cloudfront, "caddy": _caddy}
HEADERS = {
    "cloudfront": ["#Version: 1.0", "#Fields: date time edge bytes ip method host stem status referer agent query"]
}
ROLES = {
    "nginx": {},
    "squid": {"key": 7, "time": 1, "size": 5, "operation": 6},
    "cloudfront": {"key": [7, 8, 12], "time": [1, 2], "size": 4, "operation": 6},
    "caddy": {"key": ["request.host", "request.uri"], "time": "ts", "size": "size", "operation": "request.method"},
}


def log_lines(server, requests):
    return HEADERS.get(server, []) + [LINE_WRITERS[server](*row) for row in requests.itertuples(index=False)]


def saved(folder, lines, name="requests.log"):
    folder.mkdir(exist_ok=True)
    (folder / name).write_text("".join(f"{line}\n" for line in lines), encoding="utf-8")
    return folder / name


def flags(roles):
    """Return the options of a command for some roles."""
    return [f"--{role}={','.join(map(str, np.atleast_1d(fields)))}" for role, fields in roles.items()]
