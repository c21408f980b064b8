// The pop-up of an embedded player (audience/frame_login.ts). Without the right to watch, the
// guard replaces it with the refusal.
import { useLoaded, useTitle } from '../app/hooks';
import { go, type Place } from '../app/router';
import { expectedUser, logInPath } from '../app/session';
import { handToFrame } from '../audience/frame_login';
import { accessPath } from '../audience/guard';
import { pastOf } from '../audience/past';
import { obtainTicket } from '../net/access';
import { json } from '../net/api';
import { ticketOf } from '../net/tickets';
import { Empty } from '../parts/empty';
import { t } from '../text';

async function admit(place: Place): Promise<boolean> {
  const channel = place.name.toLowerCase();
  const subject = place.id === '' ? { broadcast: 'live' } : pastOf(place);
  if (expectedUser() === undefined) {
    go(logInPath(), 'replace');
    return false;
  }
  if (!(await json(accessPath(channel, subject)))) return false;
  await obtainTicket(channel, subject);
  handToFrame({ channel, ticket: ticketOf(channel) });
  return true;
}

export default function AdmitPlayer(place: Place) {
  const isAdmitted = useLoaded(() => admit(place), `${place.name}/${place.id}`).value;
  useTitle(t.logIn);
  // The frame closes this window, unless an identity provider's page has separated the two.
  return (
    <main class="page" id="main" tabIndex={-1}>
      <Empty title={isAdmitted ? t.done : t.wait} level={1}>
        {isAdmitted && <p>{t.backToPlayer}</p>}
      </Empty>
    </main>
  );
}
