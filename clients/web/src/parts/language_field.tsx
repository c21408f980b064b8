// Chooses a language by its name. The value is its code.
import { useMemo } from 'preact/hooks';
import { languageName } from '../app/format';
import { SelectField, type SelectProps } from './field';

const LETTERS = [...'abcdefghijklmnopqrstuvwxyz'];
const LONGER_CODES = [
  'fil',
  'yue',
  'en-GB',
  'en-US',
  'es-419',
  'fr-CA',
  'pt-BR',
  'pt-PT',
  'zh-Hans',
  'zh-Hant',
];

/** The languages that the browser can name, without outdated codes such as `iw`. */
function knownCodes(): string[] {
  const pairs = LETTERS.flatMap((first) => LETTERS.map((second) => first + second));
  const isCurrent = (code: string) => new Intl.Locale(code).language === code;
  return [
    ...pairs.filter((code) => languageName(code) !== code && isCurrent(code)),
    ...LONGER_CODES,
  ];
}

interface Props extends Omit<SelectProps, 'options'> {
  /** The text of the empty choice. */
  none?: string;
}

export function LanguageField({ none = '', ...select }: Props) {
  const stored = select.defaultValue;
  const options = useMemo(() => {
    const codes = new Set([...knownCodes(), ...(stored ? [stored] : [])]);
    const order = new Intl.Collator(document.documentElement.lang);
    return [...codes]
      .map((code) => [code, languageName(code)] as const)
      .sort((a, b) => order.compare(a[1], b[1]));
  }, [stored]);
  return <SelectField {...select} options={[['', none], ...options]} />;
}
