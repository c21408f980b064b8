// What the owner of a room can set. A new chat mode is a row here.
import type { RoomEvent } from 'weir-client/chat/events';
import { h, replace } from '../app/dom';
import { span } from '../app/format';
import { t } from '../text';
import type { Command } from 'weir-client/chat/outbox';

interface Setting {
  name: string;
  label: string;
  choices: number[];
  /** In the menu. */
  text(value: number): string;
  /** In the room when it changes; without it, the text of the menu. */
  changed?(value: number): string;
}

/** Made when it is used: the texts are loaded after the page has started. */
export const settings = (): Setting[] => [
  {
    name: 'slow',
    label: t.slowMode,
    choices: [0, 3, 10, 30, 60, 300, 900, 3600],
    text: (seconds) => (seconds === 0 ? t.slowOff : t.slowOn(span(seconds))),
    changed: (seconds) => (seconds === 0 ? t.slowIsOff : t.slowIsOn(span(seconds))),
  },
  {
    name: 'subscribers_only',
    label: t.whoMayWrite,
    choices: [0, 1],
    text: (on) => (on === 0 ? t.everyoneMayWrite : t.subscribersOnly),
  },
  {
    name: 'followers_only',
    label: t.followersOnly,
    choices: [0, 1, 600, 3600, 86_400, 604_800, 2_592_000],
    text: (seconds) =>
      seconds > 1 ? t.followersFor(span(seconds)) : t.switched(t.followersOnly, seconds),
  },
  ...Object.entries(t.modes).map(([name, label]) => ({
    name,
    label,
    choices: [0, 1],
    text: (on: number) => t.switched(label, on),
  })),
];

/** The setting that an event changes, and its new value. */
export function changedSetting(e: RoomEvent): [name: string, value: number] | undefined {
  if (e.type === 'slow') return ['slow', e.seconds];
  return e.type === 'setting' ? [e.setting, e.value] : undefined;
}

export function changedText(name: string, value: number): string {
  const setting = settings().find((s) => s.name === name);
  return setting?.changed?.(value) ?? setting?.text(value) ?? `${name}: ${value}`;
}

/** Slow mode has a command of its own, which nodes of every version know. */
function command(setting: string, value: number): Command {
  return setting === 'slow' ? { type: 'slow', seconds: value } : { type: 'set', setting, value };
}

/** Menus for the two settings that are needed most. The moderators' page has all. */
export class SettingMenus {
  private readonly values = new Map<string, number>();
  private readonly menus = settings()
    .slice(0, 2)
    .map((setting) => ({
      setting,
      menu: h('select', {
        class: 'setting',
        'aria-label': setting.label,
        onchange: () => this.choose(setting),
      }),
    }));
  readonly elements = this.menus.map(({ menu }) => menu);

  constructor(private readonly act: (command: Command) => void) {
    this.menus.forEach(({ setting }) => this.set(setting.name, 0));
  }

  set(name: string, value: number): void {
    const found = this.menus.find(({ setting }) => setting.name === name);
    if (!found) return;
    this.values.set(name, value);
    const { choices, text } = found.setting;
    const all = choices.includes(value) ? choices : [...choices, value].sort((a, b) => a - b);
    replace(
      found.menu,
      ...all.map((v) => h('option', { value: v, selected: v === value }, text(v))),
    );
  }

  private choose(setting: Setting): void {
    const menu = this.menus.find((m) => m.setting === setting)?.menu;
    this.act(command(setting.name, Number(menu?.value)));
    this.set(setting.name, this.values.get(setting.name) ?? 0); // until the room reports the change
  }
}
