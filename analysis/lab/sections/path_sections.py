"""The sections on what stands before a store: HTTP caches, load balancers and a client's cache."""

from pathlib import Path

from scalemodel.measured.predicted import read_predicted

from .error_sections import cases_table

HTTP_CACHES = """\
## HTTP caches

`./dev measure nginx_cache varnish_cache` sends 24,000 requests for 4,000 objects of 1 kB to 1 MB through nginx 1.22 and
Varnish 7.1, in one run. Each cell is the share of the requests that did not reach the origin. The prediction is an LRU
replay in bytes of the server's default access log.

{table}

Mixed traffic adds a second site with the same paths, POSTs (4%), responses with `no-store` (8%) and missing pages (3%).
**A log overrates such traffic**, because it does not show `no-store`, and nginx's log does not name the site.
[Filter the log](../../docs/guides/caches.md#leave-out-what-the-cache-does-not-store) before you size a cache."""

BALANCERS = """\
## Load balancers

`./dev measure balancers` sends 96 requests/s through nginx 1.22 to twelve mock nodes with one worker each. Arrivals are
Poisson, and service times are exponential with a mean of 100 ms. Each routing has six runs of 92 s after a warm-up.
nginx has one worker process, so its `least_conn` knows every open request.

{table}"""

STORE_BEHIND_CACHE = """\
## A store behind a cache

`./dev measure store_behind_cache` reads 40,000 rows with Zipf(1) popularity from PostgreSQL 15, through an LRU cache in
the client. Each row fills a page, and `shared_buffers` has room for 4,096 pages. The plan is a whole system whose store
has a page cache of that size, and it gets the client's hit ratio. Each figure covers 150,000 requests after a warm-up.

{table}"""


def sections(results: Path) -> list[str]:
    """Return the sections on HTTP caches, load balancers and a store behind a cache."""
    table = read_predicted(results).measured
    experiments = table["experiment"]
    http_caches = table[experiments.isin(["nginx_cache", "varnish_cache"])]
    shares = "{measured:.1f}% ({predicted:.1f}%)"
    return [
        HTTP_CACHES.format(table=cases_table(http_caches, "traffic", shares)),
        BALANCERS.format(
            table=cases_table(table[experiments == "balancers"], "`routing`", "{measured:,.0f} ms ({predicted:,.0f})")
        ),
        STORE_BEHIND_CACHE.format(
            table=cases_table(table[experiments == "store_behind_cache"], "client's cache", shares)
        ),
    ]
