// A line over time, as water that rises and falls, and bars.
import { useEffect, useRef } from 'preact/hooks';
import uPlot from 'uplot';
import 'uplot/dist/uPlot.min.css';
import { number, timeOfDay } from '../app/format';

const HEIGHT = 200;
const colour = (name: string): string => getComputedStyle(document.documentElement).getPropertyValue(name).trim();

/** Colours of the theme, which a canvas can't look up: a hidden element resolves them. */
function resolved(host: HTMLElement, name: string): string {
  const probe = document.createElement('i');
  probe.style.color = colour(name);
  host.append(probe);
  const value = getComputedStyle(probe).color;
  probe.remove();
  return value;
}

/** What differs between the kinds of charts. */
type Shape = (line: string, axis: uPlot.Axis) => Pick<uPlot.Options, 'scales' | 'axes' | 'series'>;

function Plot({ label, shape, data, version }: { label: string; shape: Shape; data: uPlot.AlignedData; version: string }) {
  const host = useRef<HTMLDivElement>(null);
  useEffect(() => {
    const element = host.current!;
    const draw = () => {
      const [line, muted, grid] = ['--accent', '--muted', '--line'].map((name) => resolved(element, name));
      const axis = { stroke: muted, grid: { stroke: grid, width: 1 }, ticks: { show: false }, font: '12px system-ui' };
      return new uPlot({ width: element.clientWidth, height: HEIGHT, legend: { show: false }, cursor: { show: false }, ...shape(line!, axis) }, data, element);
    };
    let plot = draw();
    const redraw = () => {
      plot.destroy();
      plot = draw();
    };
    const sizes = new ResizeObserver(() => plot.setSize({ width: element.clientWidth, height: HEIGHT }));
    const theme = new MutationObserver(redraw);
    const scheme = matchMedia('(prefers-color-scheme: dark)');
    scheme.addEventListener('change', redraw);
    sizes.observe(element);
    theme.observe(document.documentElement, { attributes: true, attributeFilter: ['data-theme'] });
    return () => {
      sizes.disconnect();
      theme.disconnect();
      scheme.removeEventListener('change', redraw);
      plot.destroy();
    };
  }, [version]);
  return <div ref={host} class="chart" role="img" aria-label={label} dir="ltr" />;
}

export function Chart({ label, startMs, stepMs, values }: { label: string; startMs: number; stepMs: number; values: number[] }) {
  const shape: Shape = (line, axis) => ({
    scales: { y: { range: (_u, _min, max) => [0, Math.max(5, Math.ceil(max * 1.1))] } },
    axes: [{ ...axis, grid: { show: false }, values: (_u, at) => at.map((s) => timeOfDay(s * 1000)) }, { ...axis, size: 44, incrs: [1, 2, 5, 10, 20, 50, 100, 200, 500, 1000, 5000, 10_000, 50_000] }],
    series: [{}, { stroke: line, width: 2.5, fill: line.replace('rgb(', 'rgba(').replace(')', ', .2)'), points: { show: values.length < 2 } }],
  });
  const times = values.map((_, i) => (startMs + i * stepMs) / 1000);
  return <Plot label={label} shape={shape} data={[times, values]} version={`${startMs} ${stepMs} ${values.join()}`} />;
}

/** One bar for each name, in the direction of the page's text. Values may be negative. */
export function BarChart({ label, names, values }: { label: string; names: string[]; values: number[] }) {
  const isWhole = values.every(Number.isInteger);
  const isRtl = document.documentElement.dir === 'rtl';
  // uPlot needs a host that runs left to right, so a name states its own direction.
  const shown = isRtl ? names.map((name) => `\u2067${name}\u2069`) : names;
  const shape: Shape = (line, axis) => ({
    scales: {
      x: { time: false, dir: isRtl ? -1 : 1, range: () => [-0.5, names.length - 0.5] },
      y: { range: (_u, min, max) => [Math.min(0, min * 1.1), Math.max(max * 1.1, isWhole ? 1 : 0.1)] },
    },
    axes: [
      { ...axis, grid: { show: false }, size: 32, space: 72, incrs: [1, 2, 3, 4, 6, 12, 24], values: (_u, at) => at.map((i) => shown[i] ?? '') },
      { ...axis, size: 60, side: isRtl ? 1 : 3, values: (_u, at) => at.map((n) => (isWhole && !Number.isInteger(n) ? '' : number(n))) },
    ],
    series: [{}, { fill: line, width: 0, paths: uPlot.paths.bars?.({ size: [0.7, 48] }), points: { show: false } }],
  });
  return <Plot label={label} shape={shape} data={[names.map((_, i) => i), values]} version={`${names.join()} ${values.join()}`} />;
}
