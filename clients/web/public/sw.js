// Shows notifications that a followed channel is live, and reminders of events (web push). The page registers it.
self.addEventListener('push', (event) => {
  const {
    channel,
    display_name: name,
    shown_name: shown,
    icon,
    title,
    started_ms: started,
    starts_ms: starts,
    url,
  } = event.data.json();
  const body = starts
    ? `${new Date(starts).toLocaleTimeString([], { timeStyle: 'short' })} · ${title}`
    : title;
  event.waitUntil(
    self.registration.showNotification(shown ? `${shown} (@${name})` : name, {
      body,
      icon: icon ?? '/favicon.svg',
      tag: starts ? url : channel,
      timestamp: starts ?? started,
      data: { url },
    }),
  );
});

self.addEventListener('notificationclick', (event) => {
  event.notification.close();
  const url = new URL(event.notification.data.url, self.location.origin);
  event.waitUntil(
    (async () => {
      const tabs = await self.clients.matchAll({ type: 'window', includeUncontrolled: true });
      const open = tabs.find((tab) => new URL(tab.url).pathname === url.pathname);
      await (open ? open.focus() : self.clients.openWindow(url.href));
    })(),
  );
});
