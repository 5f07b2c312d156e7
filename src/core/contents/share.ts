import { throwIfCancelled } from '../errors';
import type { Contents, ContentsObject, ContentsQuery, RunContext, Unreadable } from '../ports';
import { defined } from '../util/defined';
import { inReadingOrder } from './data/lookUp';
import { formatValue } from './formatValue';

/** An object for sharing, with its text or its bytes. It has neither if it is too large, or can't be read. */
export interface SharedObject {
  path: string;
  kind: string;
  /** Bytes. */
  size: number;
  text?: string;
  base64?: string;
  /** Secrets were masked. */
  masked?: true;
  unreadable?: Unreadable;
}

/** Larger objects are listed without their content. */
const MAX_SHARED_BYTES = 1 << 20;

/**
 * Returns all objects below a folder in a form that can be shared: their secrets are masked.
 * `next` continues after the limit.
 *
 * @param secrets turns masking off
 */
export async function shareContents(
  contents: Contents,
  folder: string,
  { from = folder, limit, secrets }: ContentsQuery & { secrets: boolean },
  context: Pick<RunContext, 'signal' | 'progress'>,
): Promise<{ objects: SharedObject[]; next?: string }> {
  await contents.data?.list(folder, context);
  const objects = new Map<string, SharedObject>();
  const toRead: ContentsObject[] = [];
  let next: string | undefined;
  for await (const object of contents.walk(from)) {
    throwIfCancelled(context.signal);
    const { path, kind, size, unreadable } = object;
    if (!path.startsWith(folder)) break;
    if (objects.size === limit) {
      next = path;
      break;
    }
    objects.set(path, { path, kind, size, ...defined({ unreadable }) });
    if (unreadable === undefined && size <= MAX_SHARED_BYTES) toRead.push(object);
  }
  for await (const object of inReadingOrder(contents, () => toRead, context)) {
    throwIfCancelled(context.signal);
    objects.set(object.path, await withContent(object, secrets));
  }
  return { objects: [...objects.values()], ...defined({ next }) };
}

async function withContent(object: ContentsObject, secrets: boolean): Promise<SharedObject> {
  const { path, kind, size } = object;
  const entry = { path, kind, size };
  const { bytes, masked } = await object.content(secrets);
  const { form } = formatValue(bytes);
  return {
    ...entry,
    ...(form === 'binary'
      ? { base64: bytes.toString('base64') }
      : { text: bytes.toString('utf8') }),
    ...(masked === true && { masked }),
  };
}
