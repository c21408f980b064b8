// Streams and uploads sources to one node.
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { cpuMs, sendFilm, start, words } from '../../bench/lib/run.mjs';
import { type Cluster, sleep } from '../../tests/e2e/lib/cluster.mjs';
import { offers, recording, workerOf } from '../../tests/e2e/lib/media.mjs';
import { uploader } from '../../tests/e2e/uploads/upload.mjs';
import { ffmpeg, nominalBps, peerOptions, SECONDS, type Source } from './ffmpeg.mjs';

const CPU_LADDER = [480, 360, 160];
const WARM_UP_MS = 2000;
// x264 writes its options into the stream.
const CHEAP_PRESET = ' subme=1 ';

export type StartedCluster = Cluster & { dir: string; nodes: { rtmp: string; inner: string }[] };

const namesOf = (ladder: number[]) => ladder.map((lines) => `${lines}p`);

export class Site {
  private channels = 0;

  constructor(
    private readonly cluster: StartedCluster,
    private readonly speed: number,
  ) {}

  private get node() {
    return this.cluster.nodes[0];
  }

  private async channel(ladder: number[]) {
    const name = `clip${++this.channels}`;
    const owner = await uploader(this.cluster, name);
    const body = { ladder: namesOf(ladder).join() };
    await this.cluster.admin('PUT', `/api/admin/channels/${name}/ladder`, body);
    return { name, owner, rtmp: `${this.node.rtmp}/${owner.key}` };
  }

  private async save(url: string): Promise<string> {
    const path = join(this.cluster.dir, 'rendition.mp4');
    await ffmpeg('-i', url, '-an', '-c', 'copy', path);
    return path;
  }

  private async saveRecording(name: string, lines: number): Promise<string> {
    const { of } = await recording(this.node, name);
    const path = await this.save(this.node.inner + of(`${lines}p`));
    if (readFileSync(path).includes(CHEAP_PRESET)) {
      throw new Error('the worker has stepped down to its cheap preset; use a lower --speed');
    }
    return path;
  }

  /** Resolves with a file of the rendition. */
  async live(source: Source, lines: number): Promise<string> {
    const { name, rtmp } = await this.channel([lines]);
    const output = words('-c copy -flush_packets 1 -f flv');
    await ffmpeg('-readrate', String(this.speed), '-i', source.path, ...output, rtmp);
    return this.saveRecording(name, lines);
  }

  async upload(source: Source, lines: number): Promise<string> {
    const { owner } = await this.channel([lines]);
    const { of } = await owner.published(await owner.send(readFileSync(source.path)));
    return this.save(of(`${lines}p`));
  }

  /** Over one repetition of the source. */
  private async coresOf(pid: number | undefined): Promise<number> {
    await sleep(WARM_UP_MS);
    const before = cpuMs(pid);
    await sleep((SECONDS * 1000) / this.speed);
    return (cpuMs(pid) - before) / (SECONDS * 1000);
  }

  /** The worker and ffmpeg run side by side, because the speed of shared cores varies. */
  async ladderCores(source: Source): Promise<{ weir: number; peer: number }> {
    const { name, rtmp } = await this.channel(CPU_LADDER);
    const input = words(`-v error -readrate ${this.speed}
      -stream_loop -1 -i`);
    const outputs = CPU_LADDER.flatMap((lines) =>
      words(`${peerOptions('live', lines, nominalBps(lines))} -f null -`),
    );
    const sender = sendFilm(source.path, rtmp, this.speed);
    await offers(this.node, name, ['source', ...namesOf(CPU_LADDER)]);
    // The worker encodes at a low priority, and would step down when ffmpeg displaces it.
    const other = start('nice', ['-n', '19', 'ffmpeg', ...input, source.path, ...outputs]);
    const pids = [workerOf(this.cluster, name)?.pid, other.pid];
    const [weir, peer] = await Promise.all(pids.map((pid) => this.coresOf(pid)));
    sender.kill();
    other.kill();
    await once(other, 'exit');
    await this.saveRecording(name, CPU_LADDER[0]);
    return { weir, peer };
  }
}
