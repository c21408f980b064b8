// Runs before the first paint, so that neither the theme nor the direction of the text changes afterwards.
(() => {
  const root = document.documentElement;
  const recall = (name) => {
    try {
      return localStorage.getItem(`weir.${name}`);
    } catch {
      return null; // storage is forbidden
    }
  };
  const theme = recall('theme');
  if (theme === 'dark' || theme === 'light') root.dataset.theme = theme;
  else if (!CSS.supports('color', 'light-dark(red, red)')) {
    // style/fallbacks.css needs the attribute
    root.dataset.theme = matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light';
  }
  // Safari before 16 lacks it.
  AbortSignal.timeout =
    AbortSignal.timeout ??
    ((ms) => {
      const controller = new AbortController();
      setTimeout(() => controller.abort(new DOMException('The time is up.', 'TimeoutError')), ms);
      return controller.signal;
    });
  // Browsers remember a failed module, so a page that could not start needs a reload.
  const reloads = history.state?.reloads ?? 0;
  if (reloads) history.replaceState(null, '');
  const restart = (tries) =>
    setTimeout(
      async () => {
        const options = { method: 'HEAD', signal: AbortSignal.timeout(5000) };
        const status = await fetch(location.href, options).then(
          (r) => r.status,
          () => 500,
        );
        if (document.querySelector('main > *')) return;
        if (status >= 500 || status === 429) return restart(tries + 1);
        history.replaceState({ reloads: reloads + 1 }, '');
        location.reload();
      },
      Math.min(4 ** tries, 60) * 1000 * (1 + Math.random()),
    );
  const onFailure = () => reloads < 5 && restart(reloads);
  addEventListener('startfailed', onFailure, { once: true });
  addEventListener('error', ({ target }) => target.type === 'module' && onFailure(), true);
  // The build lists each language with the address of its texts (tools/texts/plugin.mjs).
  const texts = new Map(
    document.currentScript.dataset.texts.split(' ').map((pair) => pair.split('=')),
  );
  const wanted = [recall('language'), ...navigator.languages.map((l) => l.split('-')[0])];
  root.lang = wanted.find((l) => texts.has(l)) ?? 'en';
  root.dir = ['ar', 'fa', 'he', 'ur'].includes(root.lang) ? 'rtl' : 'ltr';
  document.head.append(
    Object.assign(document.createElement('link'), {
      rel: 'modulepreload',
      href: texts.get(root.lang),
    }),
  );
})();
