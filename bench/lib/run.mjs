// What the benchmarks of media share: programs that end with the run, and their CPU time and memory.
import { execFileSync, spawn } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { Cluster, weir } from '../../tests/e2e/lib/cluster.mjs';

export const stops = [];
export const words = (text) => text.trim().split(/\s+/);
export const sum = (all, of) => all.reduce((n, x) => n + of(x), 0);
export const range = (n) => [...Array(n).keys()];

/** NaN without values. */
export function percentile(values, p) {
  const sorted = Float64Array.from(values).sort();
  return sorted[Math.ceil((sorted.length * p) / 100) - 1] ?? NaN;
}

export function start(command, args, options = {}) {
  const child = spawn(command, args, { stdio: ['ignore', 'ignore', 'inherit'], ...options });
  child.exited = new Promise((done) => child.once('exit', done));
  stops.push(() => {
    child.kill(options.killSignal ?? 'SIGTERM');
    return child.exited;
  });
  return child;
}

/** Runs `measure(cluster)` on that many nodes, then ends all that was started. */
export async function withCluster(config, measure, nodes = 3, options = {}) {
  const cluster = await Cluster.startPlain(config, undefined, nodes, options);
  try {
    await measure(cluster);
  } finally {
    for (const stop of stops.splice(0).reverse()) await stop();
    await cluster.stop();
  }
}

/** A file of 8 s with a key frame every 2 s. In each second its corner is white, and it beeps, at the same time. */
export function film(path, size, rate, bitrate) {
  const pulse = 'between(mod(t,1),0.499,0.699)';
  execFileSync('ffmpeg', [
    ...words(`-v error -f lavfi -i testsrc2=size=${size}:rate=${rate} -f lavfi -i aevalsrc='0.5*sin(4000*t)*${pulse}':s=48000
    -vf drawbox=w=iw/8:h=ih/8:c=black:t=fill,drawbox=w=iw/8:h=ih/8:c=white:t=fill:enable='${pulse}' -t 8 -c:v libx264 -preset veryfast -tune zerolatency
    -g ${2 * rate} -sc_threshold 0 -b:v ${bitrate} -maxrate ${bitrate} -bufsize ${bitrate} -nal-hrd cbr -c:a aac`),
    path,
  ]);
  return path;
}

/** The source whose transcoding `weir plan` describes: 8 s of 1080p60, with B-frames as from OBS. */
export function plannedSource(path, mbit, { width = 1920, height = 1080, fps = 60 } = {}) {
  const rate = `${1000 * mbit}k`;
  const options = words(`-v error -f lavfi -i testsrc2=size=${width}x${height}:rate=${fps}
    -f lavfi -i sine=sample_rate=48000 -t 8 -c:v libx264 -preset veryfast -g ${2 * fps}
    -sc_threshold 0 -b:v ${rate} -maxrate ${rate} -bufsize ${rate} -nal-hrd cbr -c:a aac`);
  execFileSync('ffmpeg', [...options, path]);
  return path;
}

/** What the plan expects for the whole ladder of that source on this machine. */
export function ladderCoresOfMachine() {
  const args = words('plan --json --measure --always --streams=1 --viewers=0');
  return JSON.parse(String(execFileSync(weir, args))).busy_cores.encoding;
}

export function sendFilm(path, url, speed = 1) {
  const input = words(`-v quiet -readrate ${speed} -stream_loop -1 -i`);
  return start('ffmpeg', [...input, path, ...words('-c copy -flush_packets 1 -f flv'), url]);
}

export function cpuSeconds(pid) {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1].split(' ');
  return (Number(fields[11]) + Number(fields[12])) / 100;
}

/** Of all threads. It is exact, while /proc/PID/stat counts in steps of 10 ms. */
export function cpuMs(pid) {
  const threads = readdirSync(`/proc/${pid}/task`);
  const ns = (thread) => parseInt(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'utf8'));
  return sum(threads, ns) / 1e6;
}

export function residentMb(pid) {
  return (
    (Number(/VmRSS:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))[1]) * 1024) / 1e6
  );
}

export function print(name, value, unit, digits = 0) {
  console.log(`${name} ${value.toFixed(digits)} ${unit}`);
}
