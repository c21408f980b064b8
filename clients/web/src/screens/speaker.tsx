// An invitation to a channel's stage, at /-/stage/NAME. The link's secret is the URL's fragment.
import { useState } from 'preact/hooks';
import { useTitle } from '../app/hooks';
import { address, type Place } from '../app/router';
import { SpeakerPage } from '../stage/speaker/speaker_page';
import { useUrlKey } from '../stage/speaker/url_key';
import { phase, talkChannel } from '../studio/state';
import { t } from '../text';

export default function Speaker({ name }: Place) {
  useTitle(`${t.stageTitle}: ${name}`);
  // A page has one set of devices, which its own broadcast or stage may be using.
  const [isBusy] = useState(phase.peek() !== 'off' || talkChannel.peek() !== undefined);
  // Without the end of the sentence that the link stood in.
  const link = useUrlKey().replace(/[.,:;!?)\]'*]+$/, '');
  if (!isBusy) return <SpeakerPage channel={name.toLowerCase()} link={link} />;
  return (
    <main class="page mid" id="main" tabIndex={-1}>
      <h1>{t.invitation}</h1>
      <p>
        <a class="btn main" href={address.value} target="_blank" rel="noopener">
          {t.stageInNewTab}
        </a>
      </p>
    </main>
  );
}
