// The header Upload-Metadata. Nodes keep it, so it also finds a file's unfinished upload, even
// after a reload or in another program.
import type { Upload } from '../api/generated.js';
import { newNonce } from '../net/nonce.js';
import type { UploadFile } from './bytes.js';

export interface Metadata {
  header: string;
  describes(upload: Upload): boolean;
}

function headerOf(values: Record<string, string>): string {
  const base64 = (text: string) => btoa(String.fromCharCode(...new TextEncoder().encode(text)));
  return Object.entries(values)
    .map(([key, value]) => `${key} ${base64(value)}`)
    .join(',');
}

/** Too little is known of a Blob or a ByteSource, so it never continues another call's upload. */
function identityOf(file: UploadFile): Record<string, string> {
  const { name, lastModified } = file as Partial<File>; // Node 18 has no global File
  if (!name) return { nonce: newNonce() };
  if (!('slice' in file)) return { filename: name, nonce: newNonce() };
  return { filename: name, modified: String(lastModified) };
}

/** Without a title, the recording gets the file's title tag, or else its name. */
export function metadataOf(file: UploadFile, title: string | undefined): Metadata {
  const identity = identityOf(file);
  const header = headerOf(title ? { ...identity, title } : { ...identity, title_tag: '1' });
  // Commands and earlier versions send only the identity.
  const known = [header, headerOf(identity)];
  return {
    header,
    describes: (upload) => upload.length === file.size && known.includes(upload.metadata),
  };
}
