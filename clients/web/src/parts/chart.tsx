// A line over time, as water that rises and falls, and bars. Both run in the text's direction.
import type { ComponentChildren } from 'preact';
import { number, timeOfDay } from '../app/format';
import { labelledOf, ticksFor } from './chart_scale';

const BAR_WIDTH_MAX = 14;

/** Gives the position of an index or of a value, in per cent of the drawing. */
type Axis = (n: number) => number;

interface Props {
  label: string;
  values: number[];
}

interface PlotProps extends Props {
  nameOf: (index: number) => string;
  draw: (x: Axis, y: Axis) => ComponentChildren;
}

function Plot({ label, values, nameOf, draw }: PlotProps) {
  const ticks = ticksFor(values);
  const top = Math.max(...ticks);
  const x: Axis = (index) => (100 * (index + 0.5)) / values.length;
  const y: Axis = (value) => (100 * (top - value)) / (top - ticks[0]);
  return (
    <div class="chart" role="img" aria-label={label}>
      <div class="chart-values">
        {ticks.map((tick) => (
          <span key={tick}>{number(tick)}</span>
        ))}
      </div>
      <svg viewBox="0 0 100 100" preserveAspectRatio="none">
        {ticks.map((tick) => (
          <line key={tick} x2={100} y1={y(tick)} y2={y(tick)} />
        ))}
        {draw(x, y)}
      </svg>
      <div class="chart-names">
        {labelledOf(values.length).map((i) => (
          <span key={i} style={{ insetInlineStart: `${x(i)}%` }}>
            {nameOf(i)}
          </span>
        ))}
      </div>
    </div>
  );
}

export function Chart({
  label,
  values,
  startMs,
  stepMs,
}: Props & { startMs: number; stepMs: number }) {
  const draw = (x: Axis, y: Axis) => {
    const points = values.map((value, i) => `${x(i)},${y(value)}`).join(' ');
    return (
      <>
        <polygon points={`${x(0)},${y(0)} ${points} ${x(values.length - 1)},${y(0)}`} />
        <polyline points={points} />
      </>
    );
  };
  const nameOf = (i: number) => timeOfDay(startMs + i * stepMs);
  return <Plot label={label} values={values} nameOf={nameOf} draw={draw} />;
}

/** One bar for each name. Values may be negative. */
export function BarChart({ label, values, names }: Props & { names: string[] }) {
  const width = Math.min(BAR_WIDTH_MAX, 70 / values.length);
  const draw = (x: Axis, y: Axis) =>
    values.map((value, i) => (
      <rect
        key={i}
        x={x(i) - width / 2}
        y={y(Math.max(0, value))}
        width={width}
        height={Math.abs(y(value) - y(0))}
      />
    ));
  return <Plot label={label} values={values} nameOf={(i) => names[i]} draw={draw} />;
}
