// The parameters in the URL of the transparent chat.

export const CHAT_OPTIONS = {
  /** Of the text, in pixels. */
  size: { min: 10, max: 96, standard: 22 },
  /** Seconds until a message fades. 0: never. */
  fade: { min: 0, max: 3600, standard: 0 },
};

export type ChatOption = keyof typeof CHAT_OPTIONS;

/** The nearest valid value. A broadcast is no place for an error. */
export function chatOption(name: ChatOption, text: string | null | undefined): number {
  const { min, max, standard } = CHAT_OPTIONS[name];
  const value = Number.parseFloat(text ?? '');
  return Number.isNaN(value) ? standard : Math.min(Math.max(value, min), max);
}
