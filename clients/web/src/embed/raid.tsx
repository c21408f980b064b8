// A raid, in a frame. The website has chosen the frame's channel, so its viewer only gets a link.
import { useEffect, useState } from 'preact/hooks';
import { useLoaded } from '../app/hooks';
import { useCalm } from '../player/calm';
import { Onward } from '../player/onward';
import { OFFERED_MS } from '../player/raid';
import { t } from '../text';

/** Returns the notice of a raid, if there is one. Raids come through the chat's connection. */
export function useFramedRaid(name: string, who: string, isWatching: boolean) {
  const [target, offer] = useState<string>();
  const listens = useCalm() && isWatching;
  const load = async () => (listens ? await import('../chat/client') : undefined);
  const chat = useLoaded(load, String(listens)).value;
  useEffect(() => {
    if (!chat) return undefined;
    const client = new chat.ChatClient(
      name,
      null,
      { event: (e) => e.type === 'raid' && offer(e.channel) },
      { history: 0 },
    );
    return () => client.close();
  }, [name, chat]);
  useEffect(() => {
    if (target === undefined) return undefined;
    const timer = setTimeout(() => offer(undefined), OFFERED_MS);
    return () => clearTimeout(timer);
  }, [target]);
  if (target === undefined) return null;
  return (
    <Onward
      key={target}
      id={target}
      to={`/${target}`}
      opensTab
      text={t.raidsTo(who, target)}
      goText={t.raidGo(target)}
      secondsLeft={() => 0}
      mayMove={() => false}
      stay={() => offer(undefined)}
    />
  );
}
