import assert from 'node:assert/strict';
import { parse } from 'jsonc-parser';
import type { ClusterStatus } from '../../../../src/core/model/model';
import type { SystemDefinition } from '../../../../src/core/ports';
import { isCancellation } from '../../../../src/core/errors';
import type { SetupDialog } from '../../../../src/flows/dialog';
import { addCluster } from '../../../../src/flows/setup/addCluster';
import type { AddingCaller } from '../../../../src/flows/setup/addingCaller';
import { parseWithTypes } from '../../../../src/runtime/setup/parseWithTypes';
import { type Answer, mockMachine, scriptedDialog } from '../scriptedDialog';

export const USER_FILE = '/home/ops/cluster-backup.jsonc';
export const HEALTHY: ClusterStatus = { health: 'healthy', servers: [], warnings: [] };

interface MockSetup {
  system: SystemDefinition;
  fields: Record<string, unknown>;
  /** After the found cluster was selected. */
  answers: readonly Answer[];
  status?: Partial<ClusterStatus>;
  /** The contents of the configuration files before the set-up. */
  files?: Record<string, object>;
  operations?: Record<string, (params: never) => unknown>;
  caller?: Partial<AddingCaller>;
}

/** Prepares the set-up of a found cluster on a mock machine, whose configuration files are in memory. */
export function mockSetup({ system, fields, answers, status, ...options }: MockSetup) {
  const before = Object.entries(options.files ?? { [USER_FILE]: {} });
  const texts = new Map(before.map(([file, value]) => [file, JSON.stringify(value)]));
  const selection = options.caller?.given?.cluster === undefined ? ['Found'] : [];
  const { dialog: plain, shown, answerTo } = scriptedDialog([...selection, ...answers]);
  /** Each summary that was shown: the texts of its rows by their labels. */
  const summaries: Record<string, string>[] = [];
  const secrets = new Map<string, string>();
  const backups: string[] = [];
  const dialog: SetupDialog = {
    ...plain,
    pick(question) {
      const rows = question.choices.map(({ label, description = '', detail = '' }) => [
        label,
        `${description} ${detail}`.trim(),
      ]);
      if (question.id === 'summary')
        summaries.push(Object.fromEntries(rows) as Record<string, string>);
      return plain.pick(question);
    },
    either: (question) => Promise.resolve(answerTo(question) === true),
    pickMany: () => assert.fail('Nobody foresaw a list.'),
    afterFailure: (_title, _error, ways) =>
      Promise.resolve(String(answerTo({ prompt: ways.join() }))),
    nextStep: ({ next }) => next,
    wait: (_title, work) => work(new AbortController().signal),
    skippable: (part) =>
      part().catch((error: unknown) => {
        if (!isCancellation(error)) throw error;
        return undefined;
      }),
  };
  const lookUp = () => Promise.resolve(undefined);
  const caller: AddingCaller = {
    dialog,
    machine: mockMachine({
      parseConfiguration: ({ file, text }: { file: string; text: string }) =>
        parseWithTypes(text, file, '/backups'),
      findRemovedClusters: () => [],
      forgetRemovedCluster: () => undefined,
      recordNewCluster: () => undefined,
      clusterBackups: () => ({ backups: [], unknown: [] }),
      surveyFolders: () => [],
      measureData: () => 0,
      listDatabases: () => [],
      proposeRestic: () => undefined,
      resolveAddress: ({ address }: { address: string }) => address,
      testLocation: () => ({}),
      testRecipient: () => ({}),
      ...options.operations,
    }),
    timeZone: 'America/Los_Angeles',
    files: before.map(([file]) => ({ label: file, file })),
    readConfig: (file) => Promise.resolve(texts.get(file) ?? ''),
    changeConfig: async (file, change) => void texts.set(file, await change(texts.get(file) ?? '')),
    locationPrompts: () => ({
      askAddress: () => Promise.resolve(String(answerTo({ prompt: 'Location' })) || undefined),
      withKeys: (_address, test) => test({}),
      wantsRetry: () => Promise.resolve(false),
    }),
    secrets: {
      stored: lookUp,
      storedOrPrompt: lookUp,
      store: ({ reference }, value) => void secrets.set(Object.values(reference).join(), value),
      keyFile: () => assert.fail('Nobody foresaw a key.'),
    },
    found: [{ label: 'Found', system, fields }],
    systems: [system],
    configured: [],
    unfinished: [],
    takenNames: [],
    test: () => Promise.resolve({ ...HEALTHY, ...status }),
    checkPassphrase: (_config, _system, typed) => Promise.resolve(typed),
    askFolders: ({ rows }) => Promise.resolve({ wanted: [], unwanted: rows }),
    showAdded: () => Promise.resolve(),
    ...options.caller,
  };
  return {
    run: () => addCluster(caller, { backUp: ({ name }) => Promise.resolve(backups.push(name)) }),
    clusters: (file = USER_FILE) =>
      (parse(texts.get(file) ?? '') as { clusters?: Record<string, Record<string, unknown>> })
        .clusters ?? {},
    shown,
    summaries,
    secrets,
    backups,
  };
}
