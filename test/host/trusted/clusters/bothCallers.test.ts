import assert from 'node:assert/strict';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parse } from 'jsonc-parser';
import * as vscode from 'vscode';
import { commands } from '../../../../src/ids';
import type { Services } from '../../../../src/vscode/services';
import { editorUi } from '../../../../src/vscode/ui/ui';
import { CliWorkspace } from '../../../integration/cli/support/cliWorkspace';
import { type Answer, onTerminal } from '../../../integration/cli/support/onTerminal';
import { type RunningConsul, startConsul } from '../../../programs/consul/server';
import { temporaryFolder } from '../../../programs/folders';
import {
  activatedServices,
  scriptedUi,
  unconfigure,
  until,
  workspaceFolder,
} from '../../../support/editor/hostServices';

const PASSPHRASE = 'correct horse battery';

/** One question, as each caller shows it and as it is answered there. */
interface Row {
  editor?: [shown: RegExp, answer: { pick?: string | RegExp; input?: string; file?: string }];
  terminal?: Answer;
}

/** The command line has one file, that of --config. */
const FILE: Row = { editor: [/Configuration File|where to save/, { pick: /workspace/ }] };

const inSummary = (label: string): Row => ({
  editor: [/Add Cluster: \w+$/, { pick: label }],
  terminal: [/Press Enter to accept/, label],
});

describe('A set-up in the editor and in a terminal', function () {
  this.timeout(180_000);
  let services: Services;
  let consul: RunningConsul;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  const path = (name: string) => join(folder.path, name);

  before(async () => {
    services = await activatedServices();
    await unconfigure(services);
    [consul, folder] = await Promise.all([startConsul(), temporaryFolder('callers')]);
  });
  afterEach(async () => {
    services.ui = editorUi;
    await unconfigure(services);
  });
  after(() => Promise.all([consul.stop(), folder.remove()]));

  /** Returns the clusters of a configuration, without the paths of its own folder. */
  async function clustersIn(directory: string, file: string): Promise<unknown> {
    const text = (await readFile(join(directory, file), 'utf8')).replaceAll(directory, '');
    return (parse(text) as { clusters: unknown }).clusters;
  }

  async function inEditor(command: string, rows: Row[]) {
    const steps = rows.flatMap(({ editor }) => (editor ? [editor] : []));
    const ui = scriptedUi({
      picks: steps.flatMap(([, { pick }]) => pick ?? []),
      inputs: steps.flatMap(([, { input }]) => input ?? []),
      confirm: true,
    });
    ui.openFile = ({ title = '' }) => {
      const file = steps[ui.asked.length]?.[1].file ?? assert.fail(title);
      ui.asked.push(title);
      return Promise.resolve(vscode.Uri.file(file));
    };
    services.ui = ui;
    let hasEnded = false;
    void vscode.commands.executeCommand(command).then(() => (hasEnded = true));
    // A recovery ends when the page of its plan is closed.
    await until('the end of the command', async () => {
      await vscode.commands.executeCommand('workbench.action.closeAllEditors');
      return hasEnded;
    });
    assert.equal(ui.asked.length, steps.length, [...ui.asked, ...ui.details].join('\n'));
    for (const [at, [shown]] of steps.entries()) assert.match(ui.asked[at] ?? '', shown);
    return clustersIn(workspaceFolder(), 'cluster-backup.jsonc');
  }

  async function inTerminal(machine: string, line: string, rows: Row[]) {
    await mkdir(path(machine));
    const answers = rows.flatMap(({ terminal }) => (terminal ? [terminal] : []));
    const { code, text } = await onTerminal(new CliWorkspace(path(machine)), line, answers);
    assert.equal(code, 0, text);
    assert.match(text, new RegExp(answers.map(([shown]) => shown.source).join('[^]*')));
    return clustersIn(path(machine), 'clusters.jsonc');
  }

  const connection = (): Row[] => [
    { editor: [/Address/, { input: consul.address }], terminal: [/Address \[/, consul.address] },
    { editor: [/Login/, { pick: 'Enter a token' }], terminal: [/Login \[/, '2'] },
    { editor: [/token/i, { input: 'a-token' }], terminal: [/\n(ACL t|T)oken: /, 'a-token'] },
  ];

  it('adds the same cluster, with the longest name', async () => {
    const name = 'n'.repeat(63);
    const rows: Row[] = [
      // --system answers this.
      { editor: [/^Add Cluster$/, { pick: 'HashiCorp Consul' }] },
      ...connection(),
      inSummary('Name'),
      { editor: [/Name/, { input: name }], terminal: [/Name for the cluster/, name] },
      { editor: [/^Add Cluster: n+$/, { pick: 'Saved in' }] },
      FILE,
      inSummary('Schedule'),
      { editor: [/Schedule/, { pick: 'None' }], terminal: [/backups are made/, 'None'] },
      inSummary('Add without a Backup'),
      {
        editor: [/a new passphrase/, { input: PASSPHRASE }],
        terminal: [/New passphrase/, PASSPHRASE],
      },
      { editor: [/again/, { input: PASSPHRASE }], terminal: [/again/, PASSPHRASE] },
    ];
    const added = await inEditor(commands.addCluster, rows);
    assert.equal(services.store.entries[0]?.config.name, name);
    assert.deepEqual(await inTerminal('first', 'cluster-backup init --system consul', rows), added);
  });

  it('recovers the same cluster, with a locked private key', async () => {
    const { generateKey } = await import('openpgp');
    const keys = await generateKey({ userIDs: [{ name: 'Operator' }], passphrase: PASSPHRASE });
    await writeFile(path('public.asc'), keys.publicKey);
    await writeFile(path('key.asc'), keys.privateKey);
    const lost = new CliWorkspace(path('lost'));
    lost.usesProcesses = true;
    await lost.configure({
      locked: {
        system: 'consul',
        address: consul.address,
        encryption: { publicKeys: [path('public.asc')] },
        copies: [path('copies')],
        policy: { rehearse: { every: '1w' } },
      },
    });
    await lost.json(['backup', 'locked']);
    const rows: Row[] = [
      // --from answers these.
      { editor: [/Location/, { pick: 'Folder' }] },
      { editor: [/Location/, { input: path('copies') }] },
      FILE,
      { editor: [/purpose/, { pick: 'Only Test' }], terminal: [/only a test/, 'yes'] },
      {
        editor: [/private key/, { file: path('key.asc') }],
        terminal: [/File with/, path('key.asc')],
      },
      { editor: [/of the private key/, { input: 'wrong' }], terminal: [/Passphrase of/, 'wrong'] },
      { editor: [/That is not/, { input: PASSPHRASE }], terminal: [/Passphrase of/, PASSPHRASE] },
      { editor: [/where to restore/, { pick: 'New Address' }], terminal: [/Connect as/, 'no'] },
      ...connection(),
      {
        editor: [/folder for new/, { input: join(workspaceFolder(), 'vault') }],
        terminal: [/Backup folder/, 'vault'],
      },
      { editor: [/Rehearse a/, { pick: 'Turn On' }], terminal: [/Rehearse a/, ''] },
      { editor: [/Add cluster/, {}], terminal: [/Add "locked"/, ''] },
      { terminal: [/Show the plan/, 'no'] },
    ];
    const added = await inTerminal('new', `cluster-backup init --from ${path('copies')}`, rows);
    assert.match(JSON.stringify(added), /locked\.privateKeyPassphrase/);
    assert.deepEqual(await inEditor(commands.recoverFromLocation, rows), added);
  });
});
