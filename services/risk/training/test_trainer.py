"""The installed trainer and `farthing risk`, on generated account takeovers."""

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest
from farthing_risk_train.cli import main


@pytest.fixture(scope="module")
def payments(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Unsorted, with UUIDs, sub-cent amounts and the labels true and false."""
    path = tmp_path_factory.mktemp("risk") / "takeovers.csv"
    generator = Path(__file__).with_name("takeovers.py")
    path.write_bytes(subprocess.check_output([sys.executable, generator, "--payers=1000", "--days=40"]))
    return path


def arguments(payments: Path, model: Path, *flags: str) -> list[str]:
    return [str(payments), "--out", str(model), "--farthing", os.environ["FARTHING_BIN"], *flags]


def test_context_finds_more_takeovers(payments: Path, tmp_path: Path, capfd: pytest.CaptureFixture[str]) -> None:
    def precision(*flags: str) -> float:
        assert main(arguments(payments, tmp_path / "model.onnx", "--scale", "6", "--output", "json", *flags)) == 0
        return float(json.loads(capfd.readouterr().out)["models"][1]["average_precision"])

    assert precision() > precision("--no-context") + 0.2


def test_a_model_does_not_depend_on_the_scale(
    payments: Path, tmp_path: Path, capfd: pytest.CaptureFixture[str]
) -> None:
    model = tmp_path / "model.onnx"
    assert main(arguments(payments, model, "--scale=6", "--output=json")) == 0
    evaluate = [os.environ["FARTHING_BIN"], "risk", "evaluate", str(payments), f"--model={model}", "--output=json"]
    other = json.loads(subprocess.check_output([*evaluate, "--scale=9"]))["models"]
    assert json.loads(capfd.readouterr().out)["models"] == [pytest.approx(row, abs=1e-4) for row in other]


@pytest.mark.parametrize(
    ("flags", "message"),
    [
        ("--scale=2", "--scale"),
        ("--scale=6 --fraud-column=channel", "is not 1, true"),
        ("--scale=6 --device-column=phone", "phone"),
        ("--scale=6 --test-days=40", "0 frauds in 0 payments"),
    ],
)
def test_bad_input_keeps_the_old_model(payments: Path, tmp_path: Path, flags: str, message: str) -> None:
    model = tmp_path / "model.onnx"
    model.write_text("old")
    trainer = Path(sys.executable).with_name("farthing-risk-train")
    done = subprocess.run([trainer, *arguments(payments, model, *flags.split())], capture_output=True, text=True)
    assert done.returncode == 5 and message in done.stderr, done.stderr
    assert model.read_text() == "old" and list(tmp_path.iterdir()) == [model]
