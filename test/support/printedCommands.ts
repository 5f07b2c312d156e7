import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { COMMAND_GROUPS } from '../../src/cli/commandGroups';
import { repositoryRoot } from '../programs/folders';

const FIRST_WORDS = [
  ...['cluster-backup', 'npm', 'npx', 'node', 'code', 'docker', 'kubectl', 'crontab'],
  ...Object.values(COMMAND_GROUPS).flatMap((group) => Object.keys(group)),
];

/** Returns the commands that a page has in sentences, tables and indented lines, but not in fenced blocks. */
export function looseCommandsOf(page: string): string[] {
  const text = readFileSync(join(repositoryRoot, page), 'utf8').replace(/^```[^]*?^```$/gm, '');
  const indented = text.match(/(?<=^ {4})\S.*/gm) ?? [];
  const inline = [...text.matchAll(/`([^`\n]+)`/g)]
    .map(([, code = '']) => code)
    .filter((code) => FIRST_WORDS.some((word) => code.startsWith(`${word} `)));
  return [...indented, ...inline].flatMap((line) => line.replace(/ +#.*/, '').split(' && '));
}

/**
 * Returns a command that a page prints, for a test that runs it. Pass the page and the command as literals:
 * `test/contract/printedCommands.test.ts` looks for them.
 *
 * @param values replace placeholders and example names
 */
export function printedIn(page: string, command: string, values: Record<string, string> = {}) {
  assert.ok(looseCommandsOf(page).includes(command), `${page} lacks ${command}`);
  return Object.entries(values).reduce((text, [example, value]) => {
    assert.ok(text.includes(example), `${command} lacks ${example}`);
    return text.replace(example, value);
  }, command);
}
