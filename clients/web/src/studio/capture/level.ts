const METER_RANGE_DB = 60;

/** A meter's value from 0 to 100, for an amplitude from 0 to 1. */
export function levelOf(amplitude: number): number {
  const share = 1 + (20 * Math.log10(amplitude)) / METER_RANGE_DB;
  return Math.round(100 * Math.min(1, Math.max(0, share)));
}
