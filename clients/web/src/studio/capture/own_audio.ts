/** Whether a shared screen's audio can include what this page plays. */
export function mayCaptureOwnAudio(screen: MediaStream): boolean {
  const isTab = screen.getVideoTracks()[0].getSettings().displaySurface === 'browser';
  const settings = screen.getAudioTracks()[0]?.getSettings() ?? {};
  return !isTab && !('restrictOwnAudio' in settings && settings.restrictOwnAudio);
}
