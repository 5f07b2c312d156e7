import { editConfig } from './edit';
import { spellingsOf } from './liftConfig';
import { OFF_MARK, settingName, settingText } from './offSettings';
import type { ClusterConfig } from './parse';
import { policySchema } from './policy';
import { nodeAt, parseJsonc } from './textFile';

/**
 * Returns the rehearsals that a recovery has left off, unless they name a host. That host would get the data, so the
 * user has to read its line.
 */
export function rehearsalsOff({ off = [] }: Pick<ClusterConfig, 'off'>) {
  const setting = off.find((other) => settingName(other) === 'policy.rehearse');
  const { data } = policySchema.shape.rehearse.safeParse(setting?.value);
  if (setting === undefined || data === undefined || data.host !== undefined) return undefined;
  return { setting, every: data.every };
}

/** Returns the text of a configuration in which the rehearsals are a setting again, instead of a comment. */
export function withRehearsalsOn(
  text: string,
  config: Pick<ClusterConfig, 'name' | 'off'>,
): string {
  const { tree } = parseJsonc(text);
  const entry = tree && nodeAt(tree, ['clusters', config.name]);
  const found = rehearsalsOff(config);
  if (entry === undefined || found === undefined) return text;
  const keys = spellingsOf(found.setting.path).map((path) => settingText(path.at(-1)));
  const isComment = (line: string) =>
    keys.some((key) => line.includes(`// ${key}:`)) && line.includes(OFF_MARK);
  const end = entry.offset + entry.length;
  const lines = text
    .slice(entry.offset, end)
    .split(/(?<=\n)/)
    .filter((line) => !isComment(line));
  const without = text.slice(0, entry.offset) + lines.join('') + text.slice(end);
  return editConfig(without, ['clusters', config.name, 'policy', 'rehearse'], {
    every: found.every,
  });
}
