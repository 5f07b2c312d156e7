import { throwIfCancelled } from '../errors';
import type { Contents, ContentsQuery } from '../ports';
import { MASK } from '../util/redact';
import { formatValue } from './formatValue';

/** An object for sharing, with its text or its bytes. It has neither if it is too large. */
export interface SharedObject {
  path: string;
  kind: string;
  /** Bytes. */
  size: number;
  text?: string;
  base64?: string;
  /** Secrets were masked. */
  masked?: true;
}

/** A key with such a name is treated as a secret. */
const SECRET_NAME = /pass|secret|token|key|credential|private/i;
/** Larger objects are listed without their content. */
const MAX_SHARED_BYTES = 1 << 20;

/**
 * Returns all objects below a folder in a form that can be shared: secrets, and the values of keys named like secrets,
 * are masked. `next` continues after the limit.
 *
 * @param secrets turns masking off
 */
export async function shareContents(
  contents: Contents,
  folder: string,
  { from = folder, limit, secrets }: ContentsQuery & { secrets: boolean },
  signal: AbortSignal,
): Promise<{ objects: SharedObject[]; next?: string }> {
  const objects: SharedObject[] = [];
  for await (const object of contents.walk(from)) {
    throwIfCancelled(signal);
    const { path, kind, size } = object;
    if (!path.startsWith(folder)) break;
    if (objects.length === limit) return { objects, next: path };
    const entry = { path, kind, size };
    if (size > MAX_SHARED_BYTES) objects.push(entry);
    else if (!secrets && kind === 'key' && SECRET_NAME.test(path.slice(path.indexOf('/')))) {
      objects.push({ ...entry, text: MASK, masked: true });
    } else {
      const { bytes, masked } = await object.content(secrets);
      const { form } = formatValue(bytes);
      objects.push({
        ...entry,
        ...(form === 'binary'
          ? { base64: bytes.toString('base64') }
          : { text: bytes.toString('utf8') }),
        ...(masked === true && { masked }),
      });
    }
  }
  return { objects };
}
