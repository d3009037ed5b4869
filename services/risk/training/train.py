#!/usr/bin/env python3
"""Trains a forest for each `DAY.f32` that `yardstick export` wrote, and writes it as `DAY.NAME.onnx`.

    python3 -m venv env && env/bin/pip install -r services/risk/training/requirements.txt
    env/bin/python services/risk/training/train.py DIRECTORY [--ablation]

Every model is run by onnxruntime on its own training rows and must say there what LightGBM says.
"""

import argparse
from pathlib import Path

import lightgbm
import numpy
import onnxruntime

from farthing_risk_train import PARAMETERS, TREES, export

HABITS = (
    "amount_distance", "amount_ratio", "amount_payee", "amount_share", "unusual", "payments_", "spent_", "gap_",
    "hour_", "payee_known", "payer_", "novelty", "exposure", "burst_")
# What a model is not told, by the beginnings of names. The amount relative to the segment is always known.
ABLATIONS = {
    "forest": (),
    "forest without repute": ("payee_risk", "payee_streak", "payee_genuine"),
    "forest without habits": HABITS,
    "forest of amounts only": (*HABITS, "payee_"),
}


def train(rows, names, hidden):
    labels, features = rows[:, 0], rows[:, 1:].copy()
    for at, name in enumerate(names):
        if name.startswith(hidden) if hidden else False:
            # A column that never changes is never split by.
            features[:, at] = 0.0
    classifier = lightgbm.LGBMClassifier(n_estimators=TREES, **PARAMETERS).fit(features, labels)
    model = export.from_lightgbm(classifier.booster_, names).SerializeToString()
    session = onnxruntime.InferenceSession(model, providers=["CPUExecutionProvider"])
    given = session.run(["probabilities"], {"features": features})[0][:, 1]
    difference = numpy.abs(given - classifier.predict_proba(features)[:, 1]).max()
    if difference > 1e-5:
        raise SystemExit(f"the exported model differs from the trained one by {difference}")
    return model


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("directory", type=Path)
    parser.add_argument("--ablation", action="store_true", help="also models that are not told everything")
    arguments = parser.parse_args()
    files = sorted(arguments.directory.glob("*.f32"))
    if not files:
        raise SystemExit(f"no .f32 files in {arguments.directory}: write them with the example `yardstick`")
    names = (arguments.directory / "features.txt").read_text().split()
    for path in files:
        rows = numpy.fromfile(path, dtype="<f4").reshape(-1, 1 + len(names))
        for name, hidden in ABLATIONS.items():
            if hidden and not arguments.ablation:
                continue
            model = train(rows, names, hidden)
            target = path.with_name(f"{path.stem}.{name}.onnx")
            target.write_bytes(model)
            print(f"{target}: {len(rows)} payments, {int(rows[:, 0].sum())} frauds, {len(model)} bytes")


if __name__ == "__main__":
    main()
