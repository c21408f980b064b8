// Decides who may watch one recording.
import { useState } from 'preact/hooks';
import type { Broadcast } from '../net/api';
import { Dialog } from '../parts/dialog';
import { t } from '../text';
import { Addresses } from './addresses';
import { AudienceChoice } from './choice';

interface Props {
  channel: string;
  broadcast: Broadcast;
  changed: () => void;
}

export function AudienceButton({ channel, broadcast: one, changed }: Props) {
  const { broadcast, audience, draft } = one;
  const [isOpen, open] = useState(false);
  const isProtected = audience !== undefined && audience !== 'unlisted';
  const saved = () => {
    open(false);
    changed();
  };
  return (
    <>
      <button type="button" class="btn" onClick={() => open(true)}>
        {t.audienceTab}
      </button>
      {isOpen && (
        <Dialog title={t.audienceTab} close={() => open(false)}>
          <div class="stack wide-gap">
            {draft && <p class="note warn">{t.savingPublishes}</p>}
            <AudienceChoice channel={channel} broadcast={broadcast} isDraft={draft} saved={saved} />
            {isProtected && <Addresses channel={channel} broadcast={broadcast} />}
          </div>
        </Dialog>
      )}
    </>
  );
}
