// On a stage, other people's actions remove buttons. The focus must not fall back to the page.
import { useLayoutEffect, useRef } from 'preact/hooks';

/** When the focused element in the area is removed, its `[data-focus-home]` gets the focus. */
export function useFocusKept<T extends HTMLElement>() {
  const area = useRef<T>(null);
  useLayoutEffect(() => {
    const element = area.current!;
    let focused: Element | undefined;
    const note = (event: FocusEvent) => (focused = event.target as Element);
    const observer = new MutationObserver(() => {
      if (!focused || focused.isConnected || document.activeElement !== document.body) return;
      element.querySelector<HTMLElement>('[data-focus-home]')?.focus({ preventScroll: true });
    });
    element.addEventListener('focusin', note);
    observer.observe(element, { childList: true, subtree: true });
    return () => {
      element.removeEventListener('focusin', note);
      observer.disconnect();
    };
  }, []);
  return area;
}
