// The buttons that open the dialog for subscriptions, gifts and tips.
import { useState } from 'preact/hooks';
import { me } from '../app/session';
import { t, withTexts } from '../text';
import type { What } from '../tiers/checkout';
import { signUpToBuy, useResumed } from '../tiers/newcomer';
import { isSelling } from '../tiers/offer';
import { isRunning, useOwn } from '../tiers/own';
import { Icon } from './icon';
import { later } from './later';

const Purchase = later(
  async () => (await withTexts('dialog', import('../tiers/dialog'))).Purchase,
  () => null,
);

function usePurchase(source: 'page' | 'chat', channel: string, title?: string) {
  const [opened, open] = useState<What>();
  useResumed(source, (what) => open(what as What));
  const start = (what: What) => (me.value === null ? void signUpToBuy(source, what) : open(what));
  const dialog = opened && (
    <Purchase
      channel={channel}
      title={title}
      first={opened}
      isForChat={source === 'chat'}
      close={() => open(undefined)}
    />
  );
  return { start, dialog };
}

export function SupportButtons({ channel, title }: { channel: string; title: string }) {
  const { start, dialog } = usePurchase('page', channel, title);
  const { own } = useOwn(channel, dialog !== undefined);
  const subscribes = own && isRunning(own);
  if (!isSelling) return null;
  return (
    <>
      <button
        type="button"
        class={subscribes ? 'btn support subscribed' : 'btn support'}
        onClick={() => start('me')}
      >
        <Icon name="star" />
        {subscribes ? t.subscribed : t.subscribe}
      </button>
      <button type="button" class="btn support" onClick={() => start('tip')}>
        <Icon name="gift" />
        {t.tip}
      </button>
      {dialog}
    </>
  );
}

/** For a room in which only subscribers may write. */
export function SubscribeToChat({ channel }: { channel: string }) {
  const { start, dialog } = usePurchase('chat', channel);
  if (!isSelling) return null;
  return (
    <div>
      <button type="button" class="btn full" onClick={() => start('me')}>
        <Icon name="star" />
        {t.subscribeToChat}
      </button>
      {dialog}
    </div>
  );
}
