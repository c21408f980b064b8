// What the staff and the operators did, with their reasons.
import { ago } from '../app/format';
import type { StaffActionList } from '../net/api';
import { Rows } from '../parts/list';
import { useList } from '../parts/use_list';
import { t } from '../text';
import { useActions } from './act';

export function ActionLog() {
  const list = useList<StaffActionList['actions'][number]>('/api/admin/actions', 'actions');
  const { button, dialog } = useActions(list.again);
  return (
    <div class="box">
      <Rows list={list} empty={t.noActions}>
        {(a, i) => (
          <li key={i} class="wrap">
            <div class="grow">
              <p>
                <strong>{t.staffActions[a.action] ?? a.action}</strong>:{' '}
                <bdi>{[a.user, a.channel, a.target].filter(Boolean).join(', ')}</bdi>
              </p>
              <p class="muted small">
                <bdi>{a.by}</bdi> · {ago(a.time_ms)}
                {a.reason && (
                  <>
                    {' '}
                    · <bdi>{a.reason}</bdi>
                  </>
                )}
              </p>
            </div>
            {a.action === 'suspend_user' && button('restore_user', a.user, '', 'btn')}
            {a.action === 'suspend_channel' && button('restore_channel', a.channel, '', 'btn')}
          </li>
        )}
      </Rows>
      {dialog}
    </div>
  );
}
