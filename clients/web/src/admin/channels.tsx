// All channels, with what the staff can do to them.
import { me } from '../app/session';
import { useKept } from '../app/visit';
import { keptUntil, Trash } from '../golive/trash';
import type { AdminChannel, ChannelTrash } from '../net/api';
import { Menu } from '../parts/menu';
import { Rows } from '../parts/list';
import { useList } from '../parts/use_list';
import { t } from '../text';
import { useActions } from './act';
import { FindChannel } from './find_channel';
import { NewChannel } from './new_channel';

const isInUse = (c: AdminChannel) => c.state === 'active' || c.state === 'suspended';

export function Channels() {
  const [name, find] = useKept('channel', '');
  // The list is not sorted by name, so a name is looked up by itself.
  const query = name && `?${new URLSearchParams({ name })}`;
  const list = useList<AdminChannel>(`/api/admin/channels${query}`, 'channels');
  const trash = useList<ChannelTrash['channels'][number]>('/api/admin/trash/channels', 'channels');
  const trashed = trash.items?.filter((c) => !c.erasing) ?? [];
  const { button, dialog } = useActions(() => {
    list.again();
    trash.again();
  });
  const isOperator = me.value?.role === 'operator';
  return (
    <div class="stack wide-gap">
      {(trashed.length > 0 || trash.hasMore) && (
        <section class="box" aria-label={t.deletedChannels}>
          <h2>{t.deletedChannels}</h2>
          <Rows list={{ ...trash, items: trashed }} empty={null}>
            {(c) => (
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
            )}
          </Rows>
        </section>
      )}
      <div class="box">
        <div class="head">
          <h2>{t.allChannels}</h2>
          <FindChannel name={name} find={find} />
          {isOperator && <NewChannel done={list.again} />}
        </div>
        <Rows list={list} empty={t.nothingFound}>
          {(c) => (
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
                {isInUse(c) && button('remove_alert_files', c.name)}
                {isOperator && c.state !== 'deleted' && button('transfer_channel', c.name)}
                {isOperator && isInUse(c) && button('delete_channel', c.name)}
                {isOperator && c.state === 'deleted' && button('undelete_channel', c.name)}
                {isOperator && c.state === 'deleted' && button('erase_channel', c.name)}
              </Menu>
            </li>
          )}
        </Rows>
        {dialog}
      </div>
      <Trash />
    </div>
  );
}
