import { shellWord } from './escape';

export type ScriptVariables = Readonly<Record<string, string | number | undefined>>;

/**
 * Returns a script for `sh -c` that sets variables, and then runs the files one after the other. It becomes an argument,
 * so no variable may contain a secret.
 *
 * @param files their texts, never a result of this function: a value could have a line that looks like a comment
 * @param variables an undefined one is set too, so that it does not come from the environment
 */
export function shellScript(files: readonly string[], variables: ScriptVariables = {}): string {
  const lines = Object.entries(variables).map(
    ([name, value = '']) => `${name}=${shellWord(String(value))}`,
  );
  return [...lines, ...files.map((file) => withoutComments(file, '#'))].join('\n');
}

/**
 * Leaves out each line that begins with the mark of a comment, also inside quotes. Arguments and URLs have size limits,
 * and other programs search the arguments of processes.
 */
export function withoutComments(file: string, mark: '#' | '--' | '//'): string {
  const lines = file.split('\n').filter((line) => !line.trimStart().startsWith(mark));
  return lines.join('\n').trim();
}
