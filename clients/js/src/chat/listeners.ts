// The listeners of a room, by the type of event. One that fails does not disturb the others.

type Listener = (value: never) => unknown;

export class Listeners {
  private readonly byType = new Map<string, Set<Listener>>();

  /** `report` gets what a listener throws, or what its promise is rejected with. */
  constructor(private readonly report: (error: unknown) => void) {}

  add(type: string, listener: Listener): void {
    this.byType.set(type, (this.byType.get(type) ?? new Set<Listener>()).add(listener));
  }

  remove(type: string, listener: Listener): void {
    this.byType.get(type)?.delete(listener);
  }

  /** False: nobody listens. */
  emit(type: string, value: unknown): boolean {
    const listeners = [...(this.byType.get(type) ?? [])];
    const call = async (listener: Listener) => listener(value as never);
    for (const listener of listeners) call(listener).catch(this.report);
    return listeners.length > 0;
  }
}
