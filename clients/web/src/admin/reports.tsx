// What users have reported, each with its place.
import { useEffect, useState } from 'preact/hooks';
import { ago } from '../app/format';
import { useLoaded } from '../app/hooks';
import { toast } from '../app/toast';
import { ask, channel, stream, type Report, type ReportList } from '../net/api';
import { Icon } from '../parts/icon';
import { Menu } from '../parts/menu';
import { openReports } from '../parts/open_reports';
import { explain, Problem } from '../parts/problem';
import { Rows } from '../parts/list';
import { useSlices } from '../parts/use_list';
import { t } from '../text';
import { useActions } from './act';

const REFRESH_MS = 15_000;

type Button = ReturnType<typeof useActions>['button'];

function placeOf(r: Report): string {
  if (r.clip) return `/${r.channel}/clip/${r.clip}`;
  return r.broadcast ? `/${r.channel}/vod/${r.broadcast}` : `/${r.channel}`;
}

/** For a report about video. A live broadcast must end before it can be removed. */
function VideoActions({ r, button, turn }: { r: Report; button: Button; turn: number }) {
  const load = async () => ({
    live: await stream(r.channel),
    owner: (await channel(r.channel))?.owner,
  });
  const { value } = useLoaded(load, `${r.channel} ${turn}`, 0, undefined, true);
  const isLive =
    value?.live !== undefined && (!r.broadcast || r.broadcast === value.live.broadcast);
  return (
    <>
      <a class="btn" href={isLive && !r.clip ? `/${r.channel}` : placeOf(r)}>
        <Icon name="eye" />
        {t.toVideo}
      </a>
      {r.clip && button('remove_clip', r.channel, r.clip, 'btn danger')}
      {!r.clip && isLive && button('end_broadcast', r.channel, '', 'btn danger')}
      {r.broadcast && !isLive && button('remove_broadcast', r.channel, r.broadcast, 'btn danger')}
      {value?.owner && button('suspend_channel', r.channel, '', 'btn danger')}
      {value?.owner && (
        <Menu label={t.moreFor(value.owner)} icon="more">
          {button('suspend_user', value.owner)}
          {button('remove_picture', value.owner)}
          {button('remove_shown_name', value.owner)}
        </Menu>
      )}
    </>
  );
}

export function Reports() {
  const { value, again } = useLoaded(
    () => ask<ReportList>('GET', '/api/admin/reports'),
    'reports',
    REFRESH_MS,
  );
  useEffect(() => {
    if (value?.ok) openReports.value = value.value.reports.length;
  }, [value]);
  const [turn, nextTurn] = useState(0);
  const { button, dialog } = useActions(() => nextTurn(turn + 1));
  const settle = async (r: Report) => {
    const answer = await ask('DELETE', `/api/admin/reports/${r.id}`);
    if (!answer.ok) toast(explain(answer));
    again();
  };
  const list = useSlices('reports', value?.ok ? value.value.reports : undefined);
  if (value && !value.ok) return <Problem why={value} />;
  return (
    <div class="box">
      <Rows list={list} empty={t.noReports}>
        {(r) => (
          <li key={r.id}>
            <div class="grow stack">
              <div>
                <p>
                  {r.user && (
                    <strong>
                      <bdi>{r.user}</bdi>
                    </strong>
                  )}{' '}
                  <span class="muted">
                    {t.inChannel(r.channel)}
                    {r.speaker && ` · ${t.speakerNumber(String(r.speaker))}`}
                  </span>
                </p>
                {r.text && (
                  <p>
                    <q>
                      <bdi>{r.text}</bdi>
                    </q>
                  </p>
                )}
                {r.reasons
                  .filter((reason) => reason !== 'chat')
                  .map((reason) => (
                    <p key={reason} dir="auto">
                      {reason}
                    </p>
                  ))}
                <p class="muted small">
                  {t.reportedBy(r.count, r.by[0] ?? t.withoutAccount)} · {ago(r.created_ms)}
                </p>
              </div>
              <div class="row wrap">
                {r.user === '' ? (
                  <VideoActions r={r} button={button} turn={turn} />
                ) : (
                  <>
                    <a class="btn" href={`/-/moderate/${r.channel}`}>
                      <Icon name="eye" />
                      {t.toChat}
                    </a>
                    {button('suspend_user', r.user, '', 'btn danger')}
                    {button('remove_picture', r.user, '', 'btn danger')}
                    {button('remove_shown_name', r.user, '', 'btn danger')}
                  </>
                )}
                <button type="button" class="btn" onClick={() => void settle(r)}>
                  <Icon name="check" />
                  {t.done}
                </button>
              </div>
            </div>
          </li>
        )}
      </Rows>
      {dialog}
    </div>
  );
}
