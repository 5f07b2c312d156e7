import { findNodeAtOffset, getNodePath, type Node } from 'jsonc-parser';
import * as z from 'zod';
import { tryParse } from '../util/catchErrors';
import { liftedPath, spellingsOf } from './liftConfig';
import { OFF_MARK, type OffSetting } from './offSettings';
import { nodeAt } from './textFile';

const objectSchema = z.record(z.string(), z.unknown());

/** Returns the settings of a cluster's entry that a recovery has left off, and that are neither turned on nor deleted. */
export function offSettingsIn(text: string, entry: Node): OffSetting[] {
  const own = text.slice(entry.offset, entry.offset + entry.length);
  if (!own.includes(OFF_MARK)) return [];
  const depth = getNodePath(entry).length;
  return [...own.matchAll(/^[ \t]*\/\/(.*)$/gm)].flatMap(
    ({ 1: line = '', index }): OffSetting[] => {
      const parent = findNodeAtOffset(entry, entry.offset + index);
      if (parent === undefined || !line.includes(OFF_MARK)) return [];
      const json = line.slice(0, line.lastIndexOf(OFF_MARK)).trim().replace(/,$/, '');
      const path = getNodePath(parent).slice(depth);
      const parse = (source: string) => tryParse((): unknown => JSON.parse(source));
      if (parent.type === 'array') {
        const value = parse(json);
        return value === undefined ? [] : [{ path: [...path, 0], value }];
      }
      return Object.entries(objectSchema.safeParse(parse(`{${json}}`)).data ?? {})
        .map(([key, value]) => ({ path: liftedPath([...path, key]), value }))
        .filter((setting) => !spellingsOf(setting.path).some((at) => nodeAt(entry, at)));
    },
  );
}

/** Returns settings with one more, as if it was turned on. */
export function withSetting(settings: unknown, { path, value }: OffSetting): unknown {
  const [key, ...rest] = path;
  if (key === undefined) return value;
  if (typeof key === 'number')
    return [...(Array.isArray(settings) ? (settings as unknown[]) : []), value];
  const members = objectSchema.safeParse(settings).data ?? {};
  return { ...members, [key]: withSetting(members[key], { path: rest, value }) };
}
