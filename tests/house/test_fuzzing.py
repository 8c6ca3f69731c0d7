"""The fuzzers' runner reports a failing input and a missing corpus."""

import subprocess

import fuzzing
import pytest
import stages

pytestmark = pytest.mark.sanitize

FUZZER = """int LLVMFuzzerTestOneInput(const char *data, unsigned long size) {
    if (size > 0 && data[0] == '!') abort();
    return 0;
}"""


@pytest.fixture(scope="module")
def sources(tmp_path_factory):
    folder = tmp_path_factory.mktemp("fuzzer")
    (folder / "sample.c").write_text(f"#include <stdlib.h>\n{FUZZER}")
    subprocess.run(["clang", "-fsanitize=fuzzer", "sample.c", "-o", "fuzz_sample"], cwd=folder, check=True)
    return folder


@pytest.fixture
def corpus(sources, tmp_path, monkeypatch):
    for build in "build-asan", "build-fuzz":
        (tmp_path / build).mkdir()
        (tmp_path / build / "fuzz").symlink_to(sources)
    (tmp_path / "sample.c").touch()
    monkeypatch.setattr(fuzzing, "SOURCES", tmp_path)
    for name, value in {"ROOT": tmp_path, "LOGS": tmp_path / "log", "build": lambda *_: None}.items():
        monkeypatch.setattr(stages, name, value)
    folder = tmp_path / "corpus" / "sample"
    folder.mkdir(parents=True)
    (folder / "good").write_text("a")
    return folder


def test_the_sanitized_run_replays_every_input_and_names_the_one_that_fails(corpus):
    assert stages.corpora in stages.choose_stages(["--sanitize"]) and stages.corpora().passed == 1
    (corpus / "regression").write_text("!")
    outcome = stages.corpora()
    assert (outcome.passed, outcome.failed) == (0, 1) and "sample/regression" in outcome.output


def test_an_empty_or_missing_corpus_fails(corpus):
    for remove in (corpus / "good").unlink, corpus.rmdir:
        remove()
        outcome = stages.corpora()
        assert outcome.failed == 1 and "fuzz/corpus/sample is missing or empty" in outcome.output


def test_fuzzing_saves_the_failing_input_and_leaves_the_corpus_alone(corpus, tmp_path):
    assert stages.fuzz().failed == 1
    [found] = tmp_path.glob("build-fuzz/found-sample-crash-*")
    assert found.read_bytes().startswith(b"!") and list(corpus.iterdir()) == [corpus / "good"]
