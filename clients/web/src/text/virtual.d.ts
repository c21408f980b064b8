// The module that tools/texts/plugin.mjs makes.
declare module 'virtual:texts' {
  type Make = (grammar: import('./grammar').Grammar) => import('./generated').Texts;

  export type Screens = Partial<Record<string, () => Promise<{ default: Make }>>>;

  export const names: Record<string, string>;
  export const loaders: Record<string, () => Promise<{ default: Make; screens: Screens }>>;
}
