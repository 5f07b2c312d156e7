import type { JSONPath } from 'jsonc-parser';

/** A setting that is written as a comment. A number at the end of its path stands for a row of a list. */
export interface OffSetting {
  path: JSONPath;
  value: unknown;
}

/** It ends the line of such a setting, and stays a comment when the setting is turned on. */
export const OFF_MARK = '/* off after the recovery */';

/** Returns a value as JSON on one line, without characters that could end a comment or hide text. */
export function settingText(value: unknown): string {
  return JSON.stringify(value).replace(
    /[^ -~]/g,
    (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

/** Returns the name of a setting for people: `policy.after`. */
export function settingName({ path }: OffSetting): string {
  return settingText(path.filter((part) => typeof part === 'string').join('.')).slice(1, -1);
}
