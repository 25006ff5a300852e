"""Checks a local node's responses to generated requests against its OpenAPI document.

Usage: conformance.py PORT SEED EXAMPLES

Almost every request that is generated from the document alone names an unknown keyspace or
combines options that exclude each other. So each generated request is sent as it is, and then
several times in parts, mixed into a valid sample. The test fails unless such mixtures succeed.
"""

import re
import sys
from collections import Counter
from random import Random
from typing import Any

import hypothesis
import requests
import schemathesis
from samples import KEY, KEYSPACES, POLL, POSITIONED, RESETS, SAMPLES, Sample
from schemathesis import APIOperation, Case, GenerationMode
from schemathesis.checks import not_a_server_error
from schemathesis.core import NOT_SET
from schemathesis.core.failures import FailureGroup
from schemathesis.specs.openapi import checks

CHECKS = [
    checks.status_code_conformance,
    checks.content_type_conformance,
    checks.response_headers_conformance,
    checks.response_schema_conformance,
]
MIXTURES_PER_EXAMPLE = 4
SHORT_TIMEOUT = re.compile(r"[?&]timeout=0*\d{1,2}ms(&|$)")
TIMEOUT_SECONDS = 60


def describe_events(document: dict[str, Any]) -> None:
    """Schemathesis applies a stream's schema to each event, and OpenAPI 3.0 to the whole body."""
    watch = document["paths"]["/v1/keyspaces/{keyspace}/watch"]["get"]
    stream = watch["responses"]["200"]["content"]["text/event-stream"]
    stream["schema"] = {
        "type": "object",
        "required": ["event", "data"],
        "properties": {"event": {"type": "string", "enum": list(stream["x-events"])}},
    }


def mix(valid: Any, generated: Any, random: Random) -> Any:
    """Returns the valid value with one part, at any depth, taken from the generated one."""
    if isinstance(valid, dict) and isinstance(generated, dict) and generated:
        name = random.choice(sorted(generated))
        return {**valid, name: mix(valid.get(name), generated[name], random)}
    if isinstance(valid, list) and isinstance(generated, list) and valid and generated:
        i = random.randrange(len(valid))
        return [*valid[:i], mix(valid[i], random.choice(generated), random), *valid[i + 1 :]]
    return generated


def parts_of(sample: Sample, operation: APIOperation) -> dict[str, Any]:
    path = {"keyspace": sample.keyspace, "key": KEY, "consumer": sample.consumer, "index": sample.index}
    return {
        "path_parameters": {k: v for k, v in path.items() if f"{{{k}}}" in operation.path},
        "query": sample.query,
        "headers": sample.headers,
        "body": NOT_SET if sample.body is None else sample.body,
    }


def mixture(sample: Sample, generated: Case, random: Random) -> Case | None:
    """Returns the sample with one generated part, or None if that changes nothing."""
    valid = parts_of(sample, generated.operation)
    available = {
        "path_parameters": {k: v for k, v in generated.path_parameters.items() if k != "keyspace"},
        "query": generated.query,
        "headers": dict(generated.headers),
        "body": None if generated.body is NOT_SET else generated.body,
    }
    mixed = mix(valid, {name: part for name, part in available.items() if part}, random)
    return generated.operation.Case(**mixed) if mixed and mixed != valid else None


class Run:
    def __init__(self, port: int, seed: int, examples: int) -> None:
        self.url = f"http://127.0.0.1:{port}"
        self.seed = seed
        self.examples = examples
        self.session = requests.Session()
        self.session.trust_env = False
        self.problems: dict[str, str] = {}
        self.statuses: Counter[int] = Counter()

    def request(self, method: str, path: str, **options: Any) -> requests.Response:
        response = self.session.request(method, self.url + path, timeout=TIMEOUT_SECONDS, **options)
        response.raise_for_status()
        return response

    def send(self, case: Case) -> bool:
        """Checks the response, and returns True if it reports success."""
        response = case.call(self.url, self.session, timeout=TIMEOUT_SECONDS, allow_redirects=False)
        self.statuses[response.status_code] += 1
        # A generated timeout such as 1ms may pass, and the error must then conform like any other response.
        timed_out = response.status_code in (503, 504) and SHORT_TIMEOUT.search(response.request.url or "")
        try:
            case.validate_response(response, checks=CHECKS if timed_out else [not_a_server_error, *CHECKS])
        except FailureGroup as failures:
            titles = sorted(failure.title for failure in failures.exceptions)
            self.problems.setdefault(f"{case.operation.label}: {titles}", failures.message)
        documented = case.operation.responses.find_by_status_code(response.status_code)
        names = {name.lower() for name, _ in documented.headers.items()} if documented else set()
        for name in response.headers.keys() - names:
            if name.startswith("capstan-"):
                title = f"{case.operation.label}: {response.status_code} has an undocumented {name}"
                self.problems.setdefault(title, case.as_curl_command())
        return response.status_code < 300

    def generate(self, operation: APIOperation, seed: int) -> list[Case]:
        cases: list[Case] = []
        counts = {GenerationMode.POSITIVE: self.examples}
        # Paths and headers take any text, so only a query can always violate the document.
        if len(operation.query):
            counts[GenerationMode.NEGATIVE] = self.examples // 2
        for mode, count in counts.items():

            @hypothesis.seed(seed)
            @hypothesis.settings(
                max_examples=count,
                database=None,
                deadline=None,
                phases=[hypothesis.Phase.generate],
                suppress_health_check=list(hypothesis.HealthCheck),
            )
            @hypothesis.given(operation.as_strategy(mode))
            def collect(case: Case) -> None:
                cases.append(case)

            collect()
        return cases

    def reset_rows(self) -> None:
        for method, path, body in RESETS:
            self.request(method, f"/v1/keyspaces/{path}", data=body)

    def position(self, consumer: str) -> str:
        path = f"/v1/keyspaces/feed/consumers/{consumer}/poll"
        for _ in range(TIMEOUT_SECONDS):
            polled = self.request("POST", path, json={**POLL, "wait": "1s"}).json()
            if "position" in polled:
                return str(polled["position"])
        sys.exit(f"the consumer {consumer} received no change")

    def test(self, operation: APIOperation, samples: list[Sample]) -> None:
        self.reset_rows()
        for sample in samples:
            if not self.send(operation.Case(**parts_of(sample, operation))):
                self.problems[f"{operation.label}: a sample was refused"] = str(sample)
        if not operation.definition.raw.get("parameters"):
            return
        random = Random(f"{self.seed} {operation.label}")
        mixed = succeeded = 0
        for generated in self.generate(operation, random.getrandbits(32)):
            self.send(generated)
            for _ in range(MIXTURES_PER_EXAMPLE):
                if case := mixture(random.choice(samples), generated, random):
                    mixed += 1
                    succeeded += self.send(case)
        print(f"{succeeded:4} of {mixed:4} mixtures succeeded: {operation.label}", flush=True)
        if not succeeded:
            self.problems[f"{operation.label}: no mixture succeeded"] = "Improve its samples."

    def test_all(self) -> None:
        for name, specification in KEYSPACES.items():
            self.request("PUT", f"/v1/keyspaces/{name}", json=specification)
        self.reset_rows()
        for consumer, body in POSITIONED.items():
            body["position"] = self.position(consumer)
        document = self.request("GET", "/v1/openapi.json").json()
        describe_events(document)
        # A watch never ends, so only its first event is read.
        config = schemathesis.Config.from_dict({"max-stream-events": 1})
        schema = schemathesis.openapi.from_dict(document, config=config)
        schema.validate()
        paths = document["paths"].values()
        names = {operation["operationId"] for path in paths for operation in path.values()}
        if names != SAMPLES.keys():
            sys.exit(f"samples.py and the document differ in {sorted(names ^ SAMPLES.keys())}")
        for name, samples in SAMPLES.items():
            self.test(schema.find_operation_by_id(name), samples)


def main() -> None:
    run = Run(*map(int, sys.argv[1:]))
    run.test_all()
    print(f"{run.statuses.total()} responses, by status: {dict(sorted(run.statuses.items()))}")
    for title, details in run.problems.items():
        print(f"\nFAILED: {title}\n{details}")
    sys.exit(1 if run.problems else 0)


if __name__ == "__main__":
    main()
