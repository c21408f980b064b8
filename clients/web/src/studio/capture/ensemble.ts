// The people of a stage in the studio's picture and audio.
import { BacklogWatch } from './backlog_watch';
import { Feed } from './feed';
import { boxesFor, type Box } from './layout';
import type { Playout } from './lip_sync';
import type { Mixer } from './mixer';
import type { Director, Scene } from './scene';
import { drawCard, drawLabel, drawPicture } from './tiles';

interface RemoteMember {
  id: number;
  name: string;
  isLocal: false;
  /** Audio and video of one connection, which the browser keeps in sync. */
  stream?: MediaStream;
  playout?: Playout;
  isAudible: boolean;
  showsVideo: boolean;
}

export type Member = RemoteMember | { id: number; name: string; isLocal: true };

export class Ensemble implements Director {
  private readonly feeds = new Map<number, Feed>();
  private members: Member[] = [];
  private featured?: number;

  constructor(
    private readonly scene: Scene,
    private readonly mixer: Mixer,
  ) {
    scene.director = this;
    mixer.backlogWatch = new BacklogWatch();
  }

  /** `featuredId` names the large picture. If that person is not a member, all are equal. */
  set(members: Member[], featuredId: number | undefined): void {
    const index = members.findIndex(({ id }) => id === featuredId);
    this.members = members;
    this.featured = index < 0 ? undefined : index;
    for (const [id, feed] of this.feeds) {
      if (members.some((member) => member.id === id)) continue;
      feed.close();
      this.feeds.delete(id);
    }
    for (const member of members) {
      if (member.isLocal) continue;
      const feed = this.feeds.get(member.id) ?? new Feed(this.mixer, `speaker ${member.id}`);
      this.feeds.set(member.id, feed);
      feed.set(member.stream, member.isAudible);
      feed.align(member.playout);
    }
  }

  close(): void {
    this.set([], undefined);
    if (this.scene.director !== this) return;
    this.scene.director = undefined;
    this.mixer.backlogWatch = undefined;
  }

  nowMs(): number {
    return this.mixer.nowMs();
  }

  draw(pen: CanvasRenderingContext2D, drawLocal: (box: Box, mayCut: boolean) => boolean): void {
    const { members } = this;
    const boxes = boxesFor(members.length, this.featured, pen.canvas);
    if (members.length <= 1) {
      if (!drawLocal(boxes[0], false)) drawCard(pen, this.scene.name, boxes[0]);
      return;
    }
    members.forEach((member, index) => {
      const box = boxes[index];
      const hasPicture = member.isLocal ? drawLocal(box, true) : this.drawRemote(pen, member, box);
      if (hasPicture) drawLabel(pen, member.name, box);
      else drawCard(pen, member.name, box);
    });
  }

  private drawRemote(pen: CanvasRenderingContext2D, member: RemoteMember, box: Box): boolean {
    const picture = member.showsVideo ? this.feeds.get(member.id)?.due(box) : undefined;
    if (picture) drawPicture(pen, picture, box, true);
    return picture !== undefined;
  }
}
