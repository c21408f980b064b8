// The colour tokens of style/tokens.css, derived from the site's colour. Each is the nearest tint
// or shade that keeps all text readable (WCAG 2, contrast 4.5).
type Rgb = number[];

interface Theme {
  bg: Rgb;
  panel: Rgb;
  raised: Rgb;
  text: Rgb;
  muted: Rgb;
  onFill: Rgb;
}

const READABLE = 4.5;
const VISIBLE = 3;
const STEPS = 100;
const BLACK = [0, 0, 0];
const WHITE = [255, 255, 255];

function parse(hex: string): Rgb {
  return [1, 3, 5].map((at) => parseInt(hex.slice(at, at + 2), 16));
}

function format(color: Rgb): string {
  return `#${color.map((part) => part.toString(16).padStart(2, '0')).join('')}`;
}

const LIGHT: Theme = {
  bg: parse('#eef4f4'),
  panel: WHITE,
  raised: parse('#e4eeed'),
  text: parse('#0c2126'),
  muted: parse('#465d63'),
  onFill: WHITE,
};
const DARK: Theme = {
  bg: parse('#091418'),
  panel: parse('#101e23'),
  raised: parse('#1a2b31'),
  text: parse('#e8f3f2'),
  muted: parse('#9fb5b9'),
  onFill: parse('#03211d'),
};

/** As color-mix() in sRGB, with this share of `color`. */
function mix(color: Rgb, share: number, other: Rgb): Rgb {
  return color.map((part, i) => Math.round(part * share + other[i]! * (1 - share)));
}

function luminance(color: Rgb): number {
  const [red = 0, green = 0, blue = 0] = color.map((part) => {
    const share = part / 255;
    return share <= 0.04045 ? share / 12.92 : ((share + 0.055) / 1.055) ** 2.4;
  });
  return 0.2126 * red + 0.7152 * green + 0.0722 * blue;
}

function contrast(one: Rgb, other: Rgb): number {
  const ratio = (luminance(one) + 0.05) / (luminance(other) + 0.05);
  return Math.max(ratio, 1 / ratio);
}

function isReadable(text: Rgb, ...grounds: Rgb[]): boolean {
  return grounds.every((ground) => contrast(text, ground) >= READABLE);
}

/** The colour of links. It also tints notes and badges. */
function isGoodAccent(accent: Rgb, theme: Theme): boolean {
  const tint = mix(accent, 0.2, theme.panel);
  return (
    isReadable(accent, theme.bg, theme.panel, theme.raised, tint) && isReadable(theme.muted, tint)
  );
}

/** The colour of buttons, also under the pointer. It also tints votes and the chosen tier. */
function isGoodFill(fill: Rgb, theme: Theme): boolean {
  return (
    isReadable(theme.onFill, fill, mix(fill, 0.86, theme.text)) &&
    isReadable(theme.text, mix(fill, 0.28, theme.panel)) &&
    isReadable(theme.muted, mix(fill, 0.12, theme.panel)) &&
    contrast(fill, theme.raised) >= VISIBLE
  );
}

function nearest(color: Rgb, theme: Theme, isGood: (color: Rgb, theme: Theme) => boolean): string {
  for (let step = 0; step <= STEPS; step++) {
    const found = [BLACK, WHITE]
      .map((end) => mix(end, step / STEPS, color))
      .find((candidate) => isGood(candidate, theme));
    if (found) return format(found);
  }
  return format(theme.muted);
}

/** Values of CSS properties for a colour such as #1a73e8. */
export function colorTokens(hex: string): Record<string, string> {
  const color = parse(hex);
  const both = (isGood: (color: Rgb, theme: Theme) => boolean) =>
    `light-dark(${nearest(color, LIGHT, isGood)}, ${nearest(color, DARK, isGood)})`;
  return { '--accent': both(isGoodAccent), '--fill': both(isGoodFill) };
}
