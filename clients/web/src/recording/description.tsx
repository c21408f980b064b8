// A video's description. Its URLs and its times are links.
import { LinkedText } from '../parts/linked_text';
import { MomentLink } from './moment_link';
import { withMoments } from './moments';
import type { Playhead } from './playhead';

interface Props {
  text: string;
  playhead: Playhead;
  lengthMs: number;
}

export function Description({ text, playhead, lengthMs }: Props) {
  const linkMoments = (plain: string) =>
    withMoments(plain, lengthMs / 1000).map(({ text: shown, seconds }) =>
      seconds === undefined ? (
        shown
      ) : (
        <MomentLink playhead={playhead} atMs={seconds * 1000} dir="ltr">
          {shown}
        </MomentLink>
      ),
    );
  return (
    <p class="box text" dir="auto">
      <LinkedText text={text} plain={linkMoments} />
    </p>
  );
}
