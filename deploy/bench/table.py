"""Prints the results of `compare` as a Markdown table: each store's median, and Capstan's ratio to it."""

import json
import statistics
import sys

WARM_UP = "30get/70put"

# Capstan's label, and the labels of the stores that give the same guarantee.
PAIRS = [
    ("strong", ["rheakv", "ignite", "etcd"]),
    ("etcd-api", ["etcd"]),
    ("eventual-majority", ["cassandra-majority", "valkey"]),
    ("eventual-interval", ["valkey-interval"]),
    ("eventual-one", ["cassandra-one"]),
    ("local", ["echo"]),
]


def read(path):
    runs = {}
    with open(path, encoding="utf-8") as lines:
        for run in map(json.loads, lines):
            if run["mix"] != WARM_UP:
                case = (run["mix"], run["dist"], run["c"])
                runs.setdefault(run["label"], {}).setdefault(case, []).append(run)
    return runs


def median(runs, field):
    return statistics.median(run[field] for run in runs)


def cell(runs):
    text = f"{median(runs, 'ops_s'):,.0f}"
    if "p99_us" in runs[0]:
        text += f" ({median(runs, 'p99_us') / 1000:.0f} ms)"
    errors = sum(run.get("errors", 0) for run in runs)
    return text + (f", {errors:,} failed" if errors else "")


def ratio(ours, theirs):
    rate = median(theirs, "ops_s")
    return f"**{median(ours, 'ops_s') / rate:.2f}**" if rate else "none served"


def table(runs, own, others):
    print(f"\n| work | in flight | {own} |" + "".join(f" {other} | ratio |" for other in others))
    print("| --- | ---: | ---: |" + " ---: | ---: |" * len(others))
    for case, ours in runs[own].items():
        mix, distribution, in_flight = case
        work = mix.replace("get/", " get, ").replace("0put", "0 put").replace("5put", "5 put")
        cells = [work + (", zipfian" if distribution == "zipf" else ""), str(in_flight), cell(ours)]
        for other in others:
            theirs = runs[other].get(case)
            cells += [cell(theirs), ratio(ours, theirs)] if theirs else ["", ""]
        print("| " + " | ".join(cells) + " |")


def main():
    runs = read(sys.argv[1])
    print("Operations a second (p99), and Capstan's ratio to each store.")
    for own, others in PAIRS:
        if own in runs:
            table(runs, own, [other for other in others if other in runs])
    paired = {label for own, others in PAIRS if own in runs for label in [own, *others]}
    for alone in sorted(runs.keys() - paired):
        table(runs, alone, [])


if __name__ == "__main__":
    main()
