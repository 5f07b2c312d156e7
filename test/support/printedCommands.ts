import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { COMMAND_GROUPS } from '../../src/cli/commandGroups';
import { repositoryRoot } from '../programs/folders';

const FIRST_WORDS = [
  ...['cluster-backup', 'npm', 'npx', 'node', 'code', 'docker', 'kubectl', 'crontab'],
  ...Object.values(COMMAND_GROUPS).flatMap((group) => Object.keys(group)),
];

type Values = Readonly<Record<string, string>>;

export interface CommandBlock {
  section: string;
  /** The title of its section. Later blocks of a section have their number after it, as in `Restore #2`. */
  name: string;
  text: string;
}

const HEADING_OR_BLOCK = /^#+ (.+)$|^( *)```(\w*)\n([^]*?)^ *```$/gm;

const read = (page: string): string => readFileSync(join(repositoryRoot, page), 'utf8');

/** Replaces a page's example values with those of a test. Every example must occur. */
export function withValues(text: string, values: Values): string {
  return Object.entries(values).reduce((result, [example, value]) => {
    assert.ok(result.includes(example), `${example} is not in:\n${result}`);
    return result.replaceAll(example, () => value);
  }, text);
}

/** Returns the `sh` blocks of a page, which show commands without their output. */
export function commandBlocksOf(page: string): CommandBlock[] {
  const blocks: CommandBlock[] = [];
  let section = '';
  for (const [, heading, indent, language, code = ''] of read(page).matchAll(HEADING_OR_BLOCK)) {
    section = heading ?? section;
    if (language !== 'sh') continue;
    const number = blocks.filter((block) => block.section === section).length + 1;
    const name = number === 1 ? section : `${section} #${number}`;
    blocks.push({ section, name, text: code.replace(new RegExp(`^${indent}`, 'gm'), '') });
  }
  return blocks;
}

/**
 * Returns a block of commands, for a test that runs it. Pass the page and the name as literals:
 * `test/contract/printedCommands.test.ts` looks for them.
 */
export function printedBlock(page: string, name: string, values: Values = {}): string {
  const block = commandBlocksOf(page).find((candidate) => candidate.name === name);
  assert.ok(block, `${page} lacks the block "${name}"`);
  return withValues(block.text, values);
}

/** Like `printedBlock`, for all blocks of a section as one script. */
export function printedSection(page: string, title: string, values: Values = {}): string {
  const blocks = commandBlocksOf(page).filter(({ section }) => section === title);
  assert.ok(blocks.length > 0, `${page} has no commands below "${title}"`);
  return withValues(blocks.map(({ text }) => text).join(''), values);
}

/** Splits a block that has one command in each line, and leaves out the comments. */
export function linesOf(block: string): string[] {
  return block.replace(/ +#.*/g, '').trim().split('\n');
}

/** Returns the commands that a page has in sentences, tables and indented lines, but not in fenced blocks. */
export function looseCommandsOf(page: string): string[] {
  const text = read(page).replace(/^```[^]*?^```$/gm, '');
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
export function printedIn(page: string, command: string, values: Values = {}): string {
  assert.ok(looseCommandsOf(page).includes(command), `${page} lacks ${command}`);
  return withValues(command, values);
}
