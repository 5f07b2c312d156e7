import type { ContentsObject, WalkSummary } from '../ports';
import { MASK } from '../util/redact';

/** The paths of raw records begin with it. No format has objects there. */
export const RAW_FOLDER = 'raw/';
export const RAW_KIND = 'raw record';

export function isRawPath(path: string): boolean {
  return path.startsWith(RAW_FOLDER);
}

/** A raw record is shown only with secrets, because they can be in any of its fields. */
export function rawObject(stored: ContentsObject, { rawText }: WalkSummary): ContentsObject {
  return {
    ...stored,
    async content(secrets) {
      if (!secrets) return { bytes: Buffer.from(MASK), masked: true, facts: {} };
      const content = await stored.content(true);
      const text = rawText?.(content.bytes);
      return text === undefined ? content : { ...content, bytes: Buffer.from(text) };
    },
  };
}
