// The staff's actions. Each asks for its reason first.
import { useState } from 'preact/hooks';
import { toast } from '../app/toast';
import { Dialog } from '../parts/dialog';
import { Field } from '../parts/field';
import { Form } from '../parts/form';
import { t } from '../text';

const ACTIONS = {
  suspend_user: ['PUT', 'users/NAME/suspension'],
  restore_user: ['DELETE', 'users/NAME/suspension'],
  remove_picture: ['DELETE', 'users/NAME/picture'],
  remove_shown_name: ['DELETE', 'users/NAME/shown-name'],
  remove_factor: ['DELETE', 'users/NAME/factor'],
  delete_user: ['DELETE', 'users/NAME'],
  suspend_channel: ['PUT', 'channels/NAME/suspension'],
  restore_channel: ['DELETE', 'channels/NAME/suspension'],
  end_broadcast: ['POST', 'channels/NAME/end'],
  remove_broadcast: ['DELETE', 'channels/NAME/broadcasts/ID'],
  remove_clip: ['DELETE', 'channels/NAME/clips/ID'],
  remove_channel_name: ['DELETE', 'channels/NAME/shown-name'],
  remove_avatar: ['DELETE', 'channels/NAME/artwork/avatar'],
  remove_banner: ['DELETE', 'channels/NAME/artwork/banner'],
  remove_offline_picture: ['DELETE', 'channels/NAME/artwork/offline'],
  remove_alert_files: ['DELETE', 'channels/NAME/alerts/files'],
  transfer_channel: ['POST', 'channels/NAME'],
  delete_channel: ['DELETE', 'channels/NAME'],
  undelete_channel: ['POST', 'trash/channels/NAME/restore'],
  erase_channel: ['DELETE', 'trash/channels/NAME'],
  trust_relay: ['PUT', 'relays/NAME/trust'],
  distrust_relay: ['DELETE', 'relays/NAME/trust'],
  drain_relay: ['PUT', 'relays/NAME/drain'],
  undrain_relay: ['DELETE', 'relays/NAME/drain'],
  revoke_relay: ['DELETE', 'relays/NAME'],
} as const;

type Action = keyof typeof ACTIONS;

interface Chosen {
  action: Action;
  name: string;
  id: string;
}

function ActionDialog({ chosen, close, done }: { chosen: Chosen; close(): void; done(): void }) {
  const { action, name, id } = chosen;
  const [method, pattern] = ACTIONS[action];
  const title = t.staffActions[action] ?? action;
  const finish = () => {
    toast(t.saved);
    close();
    done();
  };
  return (
    <Dialog title={`${title}: ${name}`} close={close}>
      {action === 'delete_user' && <p>{t.deleteUserText}</p>}
      {action === 'delete_channel' && <p>{t.deleteChannelText}</p>}
      {action === 'remove_broadcast' && <p>{t.reachesReruns}</p>}
      {action === 'transfer_channel' && <p>{t.transferResult}</p>}
      {/^(?:undelete|restore)_/.test(action) && <p>{t.reopenResult}</p>}
      {action === 'trust_relay' && <p>{t.trustRelayText}</p>}
      {action === 'distrust_relay' && <p>{t.distrustRelayText}</p>}
      {action === 'revoke_relay' && <p>{t.revokeRelayText}</p>}
      {/^(?:delete_user|erase_|remove_|revoke_)/.test(action) && <p>{t.staffFinal}</p>}
      <Form
        method={method}
        path={`/api/admin/${pattern.replace('NAME', name).replace('ID', id) as typeof pattern}`}
        fixed={action === 'delete_user' ? { channels: true } : {}}
        button={title}
        done={finish}
      >
        {action === 'transfer_channel' && (
          <Field label={t.newOwner} name="owner" autocapitalize="none" required />
        )}
        <Field
          label={t.staffReason}
          hint={action.startsWith('suspend_') ? t.suspensionHint : t.staffReasonHint}
          name="reason"
          dir="auto"
          required
        />
      </Form>
    </Dialog>
  );
}

/** `button` makes the control for an action; `dialog` belongs beside the controls. */
export function useActions(done: () => void) {
  const [chosen, choose] = useState<Chosen>();
  const button = (action: Action, name: string, id = '', look = '') => (
    <button type="button" class={look} onClick={() => choose({ action, name, id })}>
      {t.staffActions[action]}
    </button>
  );
  const dialog = chosen && (
    <ActionDialog chosen={chosen} close={() => choose(undefined)} done={done} />
  );
  return { button, dialog };
}
