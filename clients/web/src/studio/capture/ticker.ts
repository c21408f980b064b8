// A worker that ticks at the given interval. The page's own timers slow down in a hidden tab.
self.onmessage = ({ data: intervalMs }: MessageEvent<number>) => {
  setInterval(() => self.postMessage(0), intervalMs);
};
