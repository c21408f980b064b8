// One seat of a stage on a transparent page: a browser source in OBS. It shows no message, because
// that would appear in the broadcast. The window's title has the reason for an end.
import { useLayoutEffect, useState } from 'preact/hooks';
import { useTitle } from '../app/hooks';
import { address, type Place } from '../app/router';
import { Talk } from '../stage/talk/talk';
import { Video } from '../stage/video';
import { t } from '../text';
import '../overlay/overlay.css';

function SeatVideo({ talk, seat }: { talk: Talk; seat: number }) {
  const person = talk.state.value?.people.find((each) => each.seat === seat);
  const peer = person && talk.peers.value.get(person.id);
  if (person?.state !== 'on_air' || !peer?.hasVideo.value) return null;
  return <Video stream={peer.stream.value} />;
}

export default function Seat({ name, id }: Place) {
  const seat = Number(id);
  const key = new URL(address.value).hash.slice(1);
  const [talk, setTalk] = useState<Talk>();
  useLayoutEffect(() => {
    const { classList } = document.documentElement;
    const running = new Talk(name, { as: 'source', key, seat });
    classList.add('see-through');
    setTalk(running);
    return () => {
      classList.remove('see-through');
      running.leave();
    };
  }, [name, key, seat]);
  const title = talk?.error.value?.message ?? t.stageSeat(seat);
  useTitle(title);
  // Unlike OBS, an ordinary browser plays audio only after a click.
  return (
    <main id="main" class="seat-source" onClick={() => talk?.resumeAudio()}>
      <h1 class="sr">{title}</h1>
      {talk && <SeatVideo talk={talk} seat={seat} />}
    </main>
  );
}
