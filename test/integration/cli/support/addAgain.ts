import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { parse } from 'jsonc-parser';
import type { CliWorkspace } from './cliWorkspace';
import { type Answer, onTerminal } from './onTerminal';
import { inSummary } from './setupAnswers';

/** What a cluster has to get back when it is added again. */
export const KEPT_SETTINGS = {
  encryption: { passphrase: { env: 'PASSPHRASE' } },
  policy: { at: '04:30', schedules: [{ interval: '1d', count: 20 }] },
};

export const NO_AGENT: Answer = [/Start the schedule now.*: /, 'no'];

export async function readEntries({ config }: CliWorkspace) {
  const text = await readFile(config, 'utf8');
  const { clusters } = parse(text) as { clusters: unknown };
  return JSON.parse(JSON.stringify(clusters)) as Record<string, Record<string, unknown>>;
}

/** Adds a cluster on a terminal without naming it, and returns what was shown. */
export async function addUnnamed(
  at: CliWorkspace,
  system: string,
  fields: Record<string, string>,
  answers: Answer[] = [],
): Promise<string> {
  const flags = Object.entries(fields).map(([field, value]) => `--set ${field}=${value}`);
  const line = `cluster-backup init --system ${system} ${flags.join(' ')}`;
  const all = [...answers, inSummary('add without a backup'), NO_AGENT];
  const { code, text } = await onTerminal(at, line, all);
  assert.equal(code, 0, text);
  return text;
}

export async function assertHasKeptSettings(at: CliWorkspace, name: string): Promise<void> {
  const entries = await readEntries(at);
  assert.deepEqual(Object.keys(entries), [name]);
  const { encryption, policy } = entries[name] ?? {};
  assert.deepEqual({ encryption, policy }, KEPT_SETTINGS);
}
