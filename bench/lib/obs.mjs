// OBS on a display of its own: 640x360 at 30 frames a second, x264 with the tune zerolatency.
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { start, words } from './run.mjs';

const ini = (sections) =>
  Object.entries(sections)
    .map(([name, values]) => `[${name}]\n${words(values).join('\n')}\n`)
    .join('');

/** Streams one `source` of OBS, { id, settings }. Returns the file with the display's pixels, in the format XWD. */
export async function startObs(dir, server, key, source) {
  const files = {
    'global.ini': ini({
      General: 'FirstRun=true ConfirmOnExit=false',
      BasicWindow: 'PreviewEnabled=false',
      Basic: 'Profile=bench ProfileDir=bench SceneCollection=bench SceneCollectionFile=bench',
    }),
    'basic/profiles/bench/basic.ini': ini({
      General: 'Name=bench',
      Video: 'BaseCX=640 BaseCY=360 OutputCX=640 OutputCY=360 FPSCommon=30',
      Output: 'Mode=Advanced',
      AdvOut: 'Encoder=obs_x264',
    }),
    'basic/profiles/bench/streamEncoder.json': JSON.stringify({
      bitrate: 1200,
      keyint_sec: 2,
      preset: 'superfast',
      tune: 'zerolatency',
    }),
    'basic/profiles/bench/service.json': JSON.stringify({
      type: 'rtmp_custom',
      settings: { server, key },
    }),
    'basic/scenes/bench.json': JSON.stringify({
      name: 'bench',
      current_scene: 'scene',
      current_program_scene: 'scene',
      sources: [
        { name: 'source', mixers: 1, ...source },
        {
          name: 'scene',
          id: 'scene',
          settings: { items: [{ name: 'source', visible: true, align: 5, scale: { x: 1, y: 1 } }] },
        },
      ],
    }),
  };
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(dir, 'obs-studio', name)), { recursive: true });
    writeFileSync(join(dir, 'obs-studio', name), text);
  }
  const display = start(
    'Xvfb',
    [...words('-displayfd 1 -screen 0 640x360x24 -nolisten tcp -fbdir'), dir],
    { stdio: ['ignore', 'pipe', 'ignore'] },
  );
  const env = {
    PATH: process.env.PATH,
    HOME: dir,
    XDG_CONFIG_HOME: dir,
    DISPLAY: `:${Number((await once(display.stdout, 'data'))[0])}`,
    LIBGL_ALWAYS_SOFTWARE: '1',
    LP_NUM_THREADS: '0',
    DBUS_SESSION_BUS_ADDRESS: 'disabled:',
  };
  start('obs', words('--multi --startstreaming --disable-updater --disable-missing-files-check'), {
    env,
    stdio: 'ignore',
    killSignal: 'SIGKILL',
  });
  return join(dir, 'Xvfb_screen0');
}
