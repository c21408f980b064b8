// The pages of the on-screen keyboard. Letters are in alphabetical order, as on most TVs.

export interface Layout {
  /** The text of the key that opens it. */
  name: string;
  keys: string;
  direction?: 'rtl';
}

const LETTERS = 'abcdefghijklmnopqrstuvwxyz.-_@1234567890';
const LOWER = { name: 'abc', keys: LETTERS };
const UPPER = { name: 'ABC', keys: LETTERS.toUpperCase() };
const SIGNS = { name: '#+=', keys: '!"#$%&\'()*+,/:;<=>?[\\]^`{|}~€£¿¡' };
const ACCENTS = { name: 'äéñ', keys: 'àáâãäçèéêëíîïñóôõöœßùúûüÀÁÂÃÄÇÉÊÍÑÓÔÕÖÚÜ' };
const ARABIC: Layout = {
  name: 'أبج',
  keys: 'ابتثجحخدذرزسشصضطظعغفقكلمنهويءآأإةؤئى',
  direction: 'rtl',
};
const HIRAGANA =
  'あいうえおかきくけこさしすせそたちつてとなにぬねのはひふへほまみむめもやゆよわんらりるれろをっゃゅょ' +
  'がぎぐげござじずぜぞだぢづでどばびぶべぼぱぴぷぺぽぁぃぇぉー';
const KATAKANA_OFFSET = 0x60;
const KATAKANA = HIRAGANA.replace(/[ぁ-ん]/g, (kana) =>
  String.fromCharCode(kana.charCodeAt(0) + KATAKANA_OFFSET),
);

/** The first one is shown first. Names, addresses and passwords begin in Latin letters. */
export function layoutsFor(language: string, isSearch: boolean): Layout[] {
  const latin = [LOWER, UPPER, SIGNS, ACCENTS];
  const scripts: Record<string, Layout[]> = {
    ar: [ARABIC],
    ja: [
      { name: 'かな', keys: HIRAGANA },
      { name: 'カナ', keys: KATAKANA },
    ],
  };
  const own = scripts[language] ?? [];
  return isSearch ? [...own, ...latin] : [...latin, ...own];
}
