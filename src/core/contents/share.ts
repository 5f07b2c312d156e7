import { throwIfCancelled } from '../errors';
import type { Contents, ContentsQuery } from '../ports';
import { layOut } from './layOut';

/** A thing as it is shown to others: with its text, or its bytes, or where it is too long for that with neither. */
export interface SharedThing {
  path: string;
  kind: string;
  /** Bytes. */
  size: number;
  text?: string;
  base64?: string;
  /** Secrets were taken out. */
  masked?: true;
}

const MASK = '********';
/** Whoever names a thing so means to keep it to himself. */
const SECRET_NAME = /pass|secret|token|key|credential|private/i;
/** Longer ones are files, which one copies. */
const MOST_BYTES = 1 << 20;

/**
 * All things below a folder with their texts, so that somebody else may have them: what is a secret, and the value of what
 * is called one, is taken out. `next` goes on behind the limit.
 *
 * @param secrets leaves them in
 */
export async function share(
  contents: Contents,
  folder: string,
  { from = folder, limit, secrets }: ContentsQuery & { secrets: boolean },
  signal: AbortSignal,
): Promise<{ things: SharedThing[]; next?: string }> {
  const things: SharedThing[] = [];
  for await (const thing of contents.walk(from)) {
    throwIfCancelled(signal);
    const { path, kind, size } = thing;
    if (!path.startsWith(folder)) break;
    if (things.length === limit) return { things, next: path };
    const one = { path, kind, size };
    if (size > MOST_BYTES) things.push(one);
    else if (!secrets && kind === 'key' && SECRET_NAME.test(path.slice(path.indexOf('/')))) {
      things.push({ ...one, text: MASK, masked: true });
    } else {
      const { bytes, masked } = await thing.content(secrets);
      const { form } = layOut(bytes);
      things.push({
        ...one,
        ...(form === 'binary'
          ? { base64: bytes.toString('base64') }
          : { text: bytes.toString('utf8') }),
        ...(masked === true && { masked }),
      });
    }
  }
  return { things };
}
