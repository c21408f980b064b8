// A speaker who uses Firefox.
import { stops } from '../../bench/lib/run.mjs';
import { freePorts, until } from '../../tests/e2e/lib/cluster.mjs';
import { startFirefox } from '../../tests/e2e/lib/firefox.mjs';
import { publicName } from '../../tests/e2e/lib/names.mjs';
import { browserOn, forwardPort, ROUTER } from '../../tests/e2e/stage/machines.mjs';
import { observe, stageOf } from '../../tests/e2e/stage/observer.mjs';
import { installDevices } from './devices.mjs';
import type { Rig, Seat } from './rig.mjs';
import type { Show } from './show.mjs';

/** Runs in the page. Without `press`, it only checks that the button is there. */
function findButton(text: string, press: boolean): boolean {
  const button = [...document.querySelectorAll('button')].find((one) => one.textContent === text);
  if (press) button?.click();
  return button !== undefined;
}

async function launch({ cluster, sound }: Rig, { machine, number }: Seat) {
  const [debuggingPort] = await freePorts(1);
  forwardPort(ROUTER, machine, debuggingPort);
  const preferences = {
    'media.navigator.permission.disabled': true,
    'network.dns.localDomains': publicName(cluster.nodes[0].name),
  };
  const executablePath = browserOn(machine, 'firefox-esr', sound.environment(number));
  return startFirefox(preferences, { executablePath, debuggingPort });
}

/** Returns the id of the speaker, who then waits. Firefox ends with the show. */
export async function knockWithFirefox(rig: Rig, seat: Seat, show: Show): Promise<number> {
  const browser = await launch(rig, seat);
  let closed: Promise<void> | undefined;
  show.onClose = () => (closed ??= browser.close());
  stops.push(show.onClose);
  const page = await browser.newPage();
  const find = (text: string, press: boolean) =>
    until(text, () => page.evaluate(findButton, text, press));
  await page.goto(await show.newLink());
  await page.evaluate(installDevices, seat.devices({ voice: 'constant', hasNoise: false }));
  await page.evaluate(observe);
  await find('Camera and microphone', true);
  await find('Turn camera off', false);
  await page.type('input[name=name]', 'Firefox');
  await find('Ask to join', true);
  return (await until('Firefox waits', () => stageOf(page))).you;
}
