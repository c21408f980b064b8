// Follows a channel, or ends that.
import { useLayoutEffect, useState } from 'preact/hooks';
import { useLoaded } from '../app/hooks';
import { loadNews } from '../app/news';
import { go } from '../app/router';
import { logInPath, me } from '../app/session';
import { toast } from '../app/toast';
import { keepWish, takeWish } from '../app/wish';
import { ask, follows } from '../net/api';
import { t } from '../text';
import { Icon } from './icon';
import { explain } from './problem';

export function FollowButton({ channel, isMain = true }: { channel: string; isMain?: boolean }) {
  const [chosen, show] = useState<boolean>(); // a click counts more than a list that arrives after it
  const user = me.value === null ? null : me.value?.user;
  const names = useLoaded<string[]>(async () => (user ? follows() : []), user ?? '').value;
  const isFollowed = chosen ?? names?.includes(channel) ?? false;
  const set = async (isWanted: boolean) => {
    show(isWanted);
    const answer = await ask(isWanted ? 'PUT' : 'DELETE', `/api/channels/${channel}/follow`);
    if (answer.ok) {
      void loadNews();
    } else {
      show(!isWanted);
      toast(explain(answer));
    }
  };
  useLayoutEffect(() => {
    if (user === undefined) return;
    const wasWanted = takeWish('follow') === channel; // a visitor who returns has given up
    if (user === null) show(undefined);
    else if (wasWanted) void set(true);
  }, [channel, user]);
  const change = () => {
    if (user !== null) return void set(!isFollowed);
    keepWish('follow', channel);
    go(logInPath());
  };
  return (
    <button
      type="button"
      class={isMain && !isFollowed ? 'btn main follow' : 'btn follow'}
      aria-pressed={isFollowed}
      onClick={change}
    >
      <Icon name={isFollowed ? 'check' : 'plus'} />
      {isFollowed ? t.following : t.follow}
    </button>
  );
}
