// Takeout is in the account's language. These are the words that values alone can't replace.
import type { Privacy, Role } from '../types';

/** Without case, accents and punctuation. */
function folded(text: string): string {
  return text
    .normalize('NFKD')
    .replace(/[\u0300-\u036f\u064b-\u065f]/g, '')
    .normalize('NFC')
    .toLowerCase()
    .replace(/[^\p{L}\p{M}\p{N}]+/gu, ' ')
    .trim();
}

/** Parts of headers. `^` and `$` stand for the ends of a word. */
const HEADERS: Record<Role | 'language' | 'channel' | 'playlist', string> = {
  id: '^id$ videoid ^identif ^identyf kimli идентиф ідентиф معرف 動画id 视频id 影片id',
  title:
    'title titel titul titre titol titlu tytul pavadinim başlı otsikko názov název ^cím ' +
    'назва τίτλος judul タイトル 标题 標題 제목 عنوان',
  description:
    'descri beschreib beschrijv beskriv ^opis ^popis aprašas açıklama kuvaus leírás ' +
    'опис περιγραφ deskripsi 説明 说明 說明 설명 وصف',
  privacy:
    'priva visib sichtbar datenschutz zichtbaar confiden vizibil prywatn widoczn matomum ' +
    'gizlilik sekretess конфиденц конфіденц доступ プライバシー 公開設定 隐私 隱私 공개 خصوصية',
  published:
    'publi öffentlich paskelb yayın julkais публик публік 公開日 公開タイム 发布 發布 게시 نشر',
  created:
    'creat crea cria erstell aanmaak sukūr utworz oluştur созда створ 作成 创建 建立 생성 إنشاء',
  duration: '^ms$ ^мс$ dura dauer duur durée trukmė ミリ秒 毫秒 밀리초 مدة',
  language:
    'language sprache ^taal$ langue idioma lingua ^limba kalba język язык 言語 语言 語言 언어 لغة',
  channel: 'channel kanal kanaal canal chaîne канал チャンネル 频道 頻道 채널 قناة',
  playlist: 'playlist reproduc grojaraš плейлист 再生リスト 播放 재생목록',
};

const PATTERNS = new Map(
  Object.entries(HEADERS).map(([role, words]) => {
    const parts = words.split(' ').map((word) => {
      const start = word.startsWith('^') ? ' ' : '';
      const end = word.endsWith('$') ? ' ' : '';
      return start + folded(word) + end;
    });
    return [role, new RegExp(parts.join('|'))];
  }),
);

export function isHeaderOf(role: keyof typeof HEADERS, header: string): boolean {
  return header.length <= 100 && PATTERNS.get(role)!.test(` ${folded(header)} `);
}

/** Whole values. A word that means "unlisted" in one country and "private" in another is absent. */
const PRIVACIES: [Privacy, string][] = [
  [
    'public',
    'public,öffentlich,público,pública,publique,pubblico,pubblica,openbaar,publiczny,publiczna,' +
      'offentlig,julkinen,veřejné,nyilvános,viešas,herkese açık,publik,открытый доступ,' +
      'для всіх,公開,公开,공개,علني,عام',
  ],
  [
    'unlisted',
    'unlisted,nicht gelistet,oculto,oculta,no listado,no listada,sin listar,não listado,' +
      'não listada,non répertoriée,non répertorié,non in elenco,verborgen,niepubliczny,' +
      'niepubliczna,nelistat,olistad,liste dışı,доступ по ссылке,限定公開,不公开列出,일부 공개,' +
      'غير مدرج',
  ],
  [
    'private',
    'private,privat,privado,privada,privé,privée,privato,privata,prywatny,prywatna,yksityinen,' +
      'soukromé,privatus,gizli,özel,pribadi,ограниченный доступ,非公開,私享,私人,비공개,خاص,' +
      'particular,draft,scheduled,members only',
  ],
];

const PRIVACY_OF = new Map(
  PRIVACIES.flatMap(([privacy, words]) => words.split(',').map((w) => [folded(w), privacy])),
);

export function privacyOfWord(word: string): Privacy | undefined {
  return word.length <= 40 ? PRIVACY_OF.get(folded(word)) : undefined;
}
