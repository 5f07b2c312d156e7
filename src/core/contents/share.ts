import { throwIfCancelled } from '../errors';
import type { Contents, ContentsQuery } from '../ports';
import { layOut } from './layOut';

/** An object for sharing, with its text or its bytes. It has neither if it is too large. */
export interface SharedThing {
  path: string;
  kind: string;
  /** Bytes. */
  size: number;
  text?: string;
  base64?: string;
  /** Secrets were masked. */
  masked?: true;
}

const MASK = '********';
/** A key with such a name is treated as a secret. */
const SECRET_NAME = /pass|secret|token|key|credential|private/i;
/** Larger objects are listed without their content. */
const MOST_BYTES = 1 << 20;

/**
 * Returns all objects below a folder in a form that can be shared: secrets, and the values of keys named like secrets,
 * are masked. `next` continues after the limit.
 *
 * @param secrets turns masking off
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
