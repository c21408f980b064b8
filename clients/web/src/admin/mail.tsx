// Whether the site sends e-mail, and how to turn that on.
import { Icon } from '../parts/icon';
import { t } from '../text';

const OPTIONS = [
  'site.url = https://live.example.org',
  'mail.server = smtp://USER:PASSWORD@mail.example.org:587',
  'mail.from = live@example.org',
];

export function Mail({ isOn }: { isOn: boolean }) {
  return (
    <section class="box stack">
      <h2>{t.featureNames.mail}</h2>
      <p class="muted">{t.featureUses.mail}</p>
      <p class={isOn ? 'note' : 'note warn'}>
        <Icon name={isOn ? 'check' : 'info'} />
        <span>{isOn ? t.mailIsOn : t.mailIsOff}</span>
      </p>
      {!isOn && (
        <>
          <p>{t.mailHowTo}</p>
          <code class="text" dir="ltr">
            {OPTIONS.join('\n')}
          </code>
        </>
      )}
    </section>
  );
}
