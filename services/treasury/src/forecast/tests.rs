//! What users of forecasts rely on: reference numbers, series with known answers, coverage, and that nothing can break it.
#![allow(clippy::unwrap_used)]

use proptest::prelude::*;

use super::*;

/// Noise within -0.5 to 0.5, the same everywhere.
fn noise(step: usize) -> f64 {
    ((step * 7919) % 101) as f64 / 101.0 - 0.5
}

/// Noise that does not repeat itself.
fn noises(seed: u64, count: usize) -> Vec<f64> {
    let mut random = farthing_testkit::Random::new(seed);
    let mut next = || random.number() as f64 / u64::MAX as f64 - 0.5;
    (0..count).map(|_| next()).collect()
}

fn assert_close(actual: &[f64], expected: &[f64], tolerance: f64) {
    assert_eq!(actual.len(), expected.len());
    for (actual, expected) in actual.iter().zip(expected) {
        assert!(
            (actual - expected).abs() <= tolerance * expected.abs(),
            "{actual} is not {expected}"
        );
    }
}

/// The references are those of Python's `statsforecast` 2.1.1: `forecast_theta(auto_theta(y, season, model="STM"), 6)["mean"]`. It searches for
/// the smoothing constant by other means and leaves the first three errors out, hence a tolerance of a thousandth.
#[test]
fn theta_agrees_with_another_implementation() {
    let trend: Vec<f64> = (0..40)
        .map(|step| 100.0 + 0.8 * step as f64 + 12.0 * noise(step))
        .collect();
    let expected = [130.827, 131.252, 131.677, 132.102, 132.527, 132.952];
    assert_close(
        &Model::Theta(1).forecast(&trend, 6).unwrap(),
        &expected,
        0.001,
    );

    let factors = [0.8, 1.0, 1.3, 0.9];
    let quarters: Vec<f64> = (0..48)
        .map(|step| (200.0 + 1.5 * step as f64 + 15.0 * noise(step)) * factors[step % 4])
        .collect();
    let expected = [215.157, 267.271, 350.057, 243.604, 217.59, 270.284];
    assert_close(
        &Model::Theta(4).forecast(&quarters, 6).unwrap(),
        &expected,
        0.001,
    );

    let steps = (0..60).scan(300.0, |level, step| {
        *level += 20.0 * noise(step) + 1.0;
        Some(*level)
    });
    let walk: Vec<f64> = steps.collect();
    let expected = [345.881, 346.39, 346.9, 347.409, 347.919, 348.428];
    assert_close(
        &Model::Theta(1).forecast(&walk, 6).unwrap(),
        &expected,
        0.001,
    );
}

#[test]
fn series_without_noise_are_continued() {
    let line: Vec<f64> = (0..30).map(|step| 50.0 + 3.0 * step as f64).collect();
    assert_close(
        &Model::Smoothing(1).forecast(&line, 3).unwrap(),
        &[140.0, 143.0, 146.0],
        0.001,
    );
    assert_close(
        &Model::DynamicTheta(1).forecast(&line, 3).unwrap(),
        &[140.0, 143.0, 146.0],
        0.01,
    );

    let series = Series::new(vec![7.0; 50], &[12]).unwrap();
    let forecast = Choice::of(&series, 5)
        .unwrap()
        .forecast(&series, 5)
        .unwrap();
    assert_close(&forecast.point, &[7.0; 5], 1e-9);
    assert_close(&forecast.quantile(0.99).unwrap(), &[7.0; 5], 1e-9);
    assert_eq!(
        Model::SeasonalNaive(3)
            .forecast(&[9.0, 1.0, 2.0, 3.0], 4)
            .unwrap(),
        [1.0, 2.0, 3.0, 1.0]
    );
}

/// Four weeks of noisy hours with a daily curve, the last two days to forecast.
#[test]
fn the_winner_beats_the_naive_forecasts_of_noisy_hours() {
    let (mut winner, mut naive) = (0.0, 0.0);
    for seed in 1..=5 {
        let noises = noises(seed, 720);
        let curve =
            |hour: usize| 1000.0 + 800.0 * (hour as f64 / 24.0 * std::f64::consts::TAU).sin();
        let hours: Vec<f64> = (0..720)
            .map(|hour| curve(hour) * (1.0 + 0.6 * noises[hour]))
            .collect();
        let (known, future) = hours.split_at(672);
        let series = Series::new(known.to_vec(), &[24, 168]).unwrap();
        let scale = scale(known, 24);
        let forecast = Choice::of(&series, 48)
            .unwrap()
            .forecast(&series, 48)
            .unwrap();
        winner += mase(future, &forecast.point, scale).unwrap();
        naive += mase(
            future,
            &Model::SeasonalNaive(24).forecast(known, 48).unwrap(),
            scale,
        )
        .unwrap();
    }
    // Knowing the curve itself would give the naive forecast's error divided by the square root of 2.
    assert!(
        winner < 0.77 * naive,
        "the winner's error is {winner}, the naive forecast's {naive}"
    );
}

/// Nothing flows at weekends, which no model of days alone can know.
#[test]
fn a_challenger_wins_by_merit() {
    let noises = noises(9, 2016);
    let flow = |hour: usize| {
        if hour / 24 % 7 < 5 {
            100.0 + 10.0 * noises[hour]
        } else {
            0.0
        }
    };
    let series = Series::new((0..2016).map(flow).collect(), &[24, 168]).unwrap();
    let choice = Choice::of(&series, 24).unwrap();
    assert_ne!(
        choice.model,
        Model::Mean(vec![
            Model::Theta(24),
            Model::DynamicTheta(24),
            Model::Smoothing(24)
        ])
    );
    let monday = choice.forecast(&series, 24).unwrap();
    assert_close(&monday.point, &[100.0; 24], 0.15);
}

/// 300 random walks of 60 steps, whose future is within the quantile about as often as it says.
#[test]
fn quantiles_hold_as_often_as_they_say() {
    let (mut steps, mut sums) = (0, 0);
    for seed in 1..=300 {
        let walk = noises(seed, 66).into_iter().scan(0.0, |level, step| {
            *level += step;
            Some(1e6 * *level)
        });
        let walk: Vec<f64> = walk.collect();
        let (known, future) = walk.split_at(60);
        let series = Series::new(known.to_vec(), &[1]).unwrap();
        let forecast = Choice::of(&series, 6)
            .unwrap()
            .forecast(&series, 6)
            .unwrap();
        let quantiles = forecast.quantile(0.9).unwrap();
        steps += future
            .iter()
            .zip(quantiles)
            .filter(|(actual, quantile)| *actual <= quantile)
            .count();
        let balance = future.iter().scan(0.0, |sum, flow| {
            *sum += flow;
            Some(*sum)
        });
        sums +=
            usize::from(balance.fold(0.0, f64::max) <= forecast.prefunding(0.9, 6).unwrap() as f64);
    }
    assert!(
        (1530..=1750).contains(&steps),
        "{steps} of 1800 steps are within the 90 % quantile"
    );
    assert!(
        (255..=297).contains(&sums),
        "{sums} of 300 lead times are covered at 90 %"
    );
}

#[test]
fn prefunding_covers_the_highest_need_on_the_way() {
    // 100 flow out every morning and come back every evening, of two steps each.
    let series = Series::new([100.0, 100.0, -100.0, -100.0].repeat(20), &[4]).unwrap();
    let forecast = Choice::of(&series, 4)
        .unwrap()
        .forecast(&series, 4)
        .unwrap();
    assert_eq!(
        [1, 2, 3, 4].map(|steps| forecast.prefunding(0.99, steps).unwrap()),
        [100, 200, 200, 200]
    );

    let inflow = Series::new(vec![-5.0; 20], &[1]).unwrap();
    let forecast = Choice::of(&inflow, 3)
        .unwrap()
        .forecast(&inflow, 3)
        .unwrap();
    assert_eq!(forecast.prefunding(0.99, 3).unwrap(), 0);
    assert_eq!(
        forecast.prefunding(1.0, 3),
        Err(Error::Probability { probability: 1.0 })
    );
    assert!(matches!(
        forecast.prefunding(0.9, 4),
        Err(Error::LeadTime { .. })
    ));
}

#[test]
fn a_stored_choice_forecasts_the_same() {
    let series = Series::new(noises(3, 80), &[7]).unwrap();
    let choice = Choice::of(&series, 7).unwrap();
    let stored: Choice = serde_json::from_str(&serde_json::to_string(&choice).unwrap()).unwrap();
    let (before, after) = (
        choice.forecast(&series, 7).unwrap(),
        stored.forecast(&series, 7).unwrap(),
    );
    assert_close(
        &after.quantile(0.9).unwrap(),
        &before.quantile(0.9).unwrap(),
        1e-9,
    );
}

#[test]
fn what_is_no_series_is_refused() {
    assert_eq!(Series::new(vec![], &[1]), Err(Error::Empty));
    assert!(matches!(
        Series::new(vec![1.0, f64::NAN], &[1]),
        Err(Error::Value { index: 1, .. })
    ));
    assert!(matches!(
        Series::new(vec![1.0], &[24, 24]),
        Err(Error::Seasons { .. })
    ));
    assert!(matches!(
        Series::new(vec![1.0], &[0]),
        Err(Error::Seasons { .. })
    ));
    let series = Series::new(vec![1.0], &[1]).unwrap();
    assert_eq!(Choice::of(&series, 0), Err(Error::Horizon { horizon: 0 }));
    assert_eq!(
        Choice::of(&series, 1).unwrap().forecast(&series, 2),
        Err(Error::Horizon { horizon: 2 })
    );
}

fn value() -> impl Strategy<Value = f64> {
    prop_oneof![
        4 => -1e6..1e6,
        2 => Just(0.0),
        1 => Just(1.0),
        1 => -VALUE_MAX..VALUE_MAX,
        1 => -1e-200..1e-200,
    ]
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(300))]

    /// Whatever a series holds, there is a forecast, and its numbers are numbers.
    #[test]
    fn every_series_has_a_forecast(values in prop::collection::vec(value(), 1..80), season in 1_usize..30, horizon in 1_usize..30) {
        let series = Series::new(values, &[season, 7 * season]).unwrap();
        let forecast = Choice::of(&series, horizon).unwrap().forecast(&series, horizon).unwrap();
        prop_assert_eq!(forecast.point.len(), horizon);
        prop_assert!(forecast.point.iter().all(|value| value.is_finite()));
        prop_assert!(forecast.quantile(0.95).unwrap().iter().all(|value| value.is_finite()));
        forecast.prefunding(0.95, horizon).unwrap();
    }
}
