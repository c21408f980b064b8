// Follows a channel, or ends that.
import { useEffect, useState } from 'preact/hooks';
import { go } from '../app/router';
import { logInPath, me } from '../app/session';
import { toast } from '../app/toast';
import { keepWish, takeWish } from '../app/wish';
import { ask, follows } from '../net/api';
import { t } from '../text';
import { Icon } from './icon';
import { explain } from './problem';

export function FollowButton({ channel, isMain = true }: { channel: string; isMain?: boolean }) {
  const [isFollowed, show] = useState(false);
  const user = me.value === null ? null : me.value?.user;
  const set = async (isWanted: boolean) => {
    show(isWanted);
    const answer = await ask(isWanted ? 'PUT' : 'DELETE', `/api/channels/${channel}/follow`);
    if (!answer.ok) {
      show(!isWanted);
      toast(explain(answer));
    }
  };
  useEffect(() => {
    if (user === undefined) return;
    const wasWanted = takeWish('follow') === channel; // a visitor who returns has given up
    if (user === null) show(false);
    else if (wasWanted) void set(true);
    else void follows().then((names) => show(names.includes(channel)), () => undefined);
  }, [channel, user]);
  const change = () => {
    if (user !== null) return void set(!isFollowed);
    keepWish('follow', channel);
    go(logInPath());
  };
  return (
    <button type="button" class={isMain && !isFollowed ? 'btn main' : 'btn'} aria-pressed={isFollowed} onClick={change}>
      <Icon name={isFollowed ? 'check' : 'plus'} />{isFollowed ? t.following : t.follow}
    </button>
  );
}
