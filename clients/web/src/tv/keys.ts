// The keys of remote controls. Many TVs give only a key code.

export type RemoteKey = 'back' | 'toggle' | 'play' | 'pause' | 'rewind' | 'forward';

const BY_NAME: Record<string, RemoteKey> = {
  Escape: 'back',
  BrowserBack: 'back',
  GoBack: 'back',
  XF86Back: 'back',
  MediaPlayPause: 'toggle',
  MediaPlay: 'play',
  MediaPause: 'pause',
  MediaStop: 'pause',
  MediaRewind: 'rewind',
  MediaFastForward: 'forward',
};

const BY_CODE: Record<number, RemoteKey> = {
  10009: 'back', // Tizen
  461: 'back', // webOS and HbbTV
  10252: 'toggle', // Tizen
  179: 'toggle', // Fire TV
  227: 'rewind',
  228: 'forward',
  415: 'play', // CE-HTML, which most TVs follow
  19: 'pause',
  413: 'pause',
  412: 'rewind',
  417: 'forward',
};

export function remoteKey(
  { key, keyCode }: Pick<KeyboardEvent, 'key' | 'keyCode'>,
  isInText: boolean,
): RemoteKey | undefined {
  if (key === 'Backspace') return isInText ? undefined : 'back';
  return BY_NAME[key] ?? BY_CODE[keyCode];
}
