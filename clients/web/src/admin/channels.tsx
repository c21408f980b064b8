// All channels, with what the staff can do to them.
import { useState } from 'preact/hooks';
import { useLoaded } from '../app/hooks';
import { me } from '../app/session';
import { keptUntil, Trash } from '../golive/trash';
import { ask, type AdminChannel, type AdminChannelList, type ChannelTrash } from '../net/api';
import { Menu } from '../parts/menu';
import { Problem } from '../parts/problem';
import { t } from '../text';
import { useActions } from './act';
import { FindChannel } from './find_channel';
import { NewChannel } from './new_channel';
import { Pages, usePages } from './pages';

const isInUse = (c: AdminChannel) => c.state === 'active' || c.state === 'suspended';

/** The list is not sorted by name, so a name is looked up by itself. */
function useChannels(name: string, query: string) {
  const path = name
    ? `/api/admin/channels?${new URLSearchParams({ name })}`
    : `/api/admin/channels?${query}`;
  return useLoaded(() => ask<AdminChannelList>('GET', path), path);
}

export function Channels() {
  const [name, find] = useState('');
  const pages = usePages();
  const { value, again } = useChannels(name, pages.query);
  const trash = useLoaded(() => ask<ChannelTrash>('GET', '/api/admin/trash/channels'), 'trash');
  const trashed = trash.value?.ok ? trash.value.value.channels.filter((c) => !c.erasing) : [];
  const { button, dialog } = useActions(() => {
    again();
    trash.again();
  });
  const isOperator = me.value?.role === 'operator';
  if (value && !value.ok) return <Problem why={value} />;
  return (
    <div class="stack wide-gap">
      {trashed.length > 0 && (
        <section class="box" aria-label={t.deletedChannels}>
          <h2>{t.deletedChannels}</h2>
          <ul class="list">
            {trashed.map((c) => (
              <li key={c.channel} class="wrap">
                <div class="grow">
                  <strong>
                    <bdi>{c.channel}</bdi>
                  </strong>
                  <p class="muted small num">{keptUntil(c.until_ms)}</p>
                </div>
                {isOperator && button('undelete_channel', c.channel, '', 'btn')}
                {isOperator && button('erase_channel', c.channel, '', 'btn danger')}
              </li>
            ))}
          </ul>
        </section>
      )}
      <div class="box">
        <div class="head">
          <h2>{t.allChannels}</h2>
          <FindChannel find={find} />
          {isOperator && <NewChannel done={again} />}
        </div>
        <ul class="list">
          {value?.value.channels.map((c) => (
            <li key={c.name}>
              <div class="grow">
                <a href={`/${c.name}`}>
                  <strong>
                    <bdi>{c.name}</bdi>
                  </strong>
                </a>
                <p class="muted small">
                  {t.channelOwner}: <bdi>{c.owner}</bdi> · {t.channelStates[c.state]}
                </p>
              </div>
              <Menu label={t.moreFor(c.name)} icon="more">
                {c.state === 'active' && button('end_broadcast', c.name)}
                {c.state === 'active' && button('suspend_channel', c.name)}
                {c.state === 'suspended' && button('restore_channel', c.name)}
                {isInUse(c) &&
                  button(c.state === 'active' ? 'suspend_user' : 'restore_user', c.owner)}
                {c.channel_shown_name && button('remove_channel_name', c.name)}
                {c.channel_avatar && button('remove_avatar', c.name)}
                {isInUse(c) && button('remove_banner', c.name)}
                {isInUse(c) && button('remove_offline_picture', c.name)}
                {isOperator && c.state !== 'deleted' && button('transfer_channel', c.name)}
                {isOperator && isInUse(c) && button('delete_channel', c.name)}
                {isOperator && c.state === 'deleted' && button('undelete_channel', c.name)}
                {isOperator && c.state === 'deleted' && button('erase_channel', c.name)}
              </Menu>
            </li>
          ))}
        </ul>
        {value?.value.channels.length === 0 && <p class="muted">{t.nothingFound}</p>}
        {!name && <Pages pages={pages} next={value?.value.next} />}
        {dialog}
      </div>
      <Trash />
    </div>
  );
}
