import assert from 'node:assert/strict';
import { copyFile, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as vscode from 'vscode';
import { commands } from '../../../../src/ids';
import { THIS_MACHINE } from '../../../../src/runtime/cluster/clusterEntry';
import { dismiss } from '../../../../src/vscode/ui/dismissal';
import { type RunningConsul, startConsul } from '../../../programs/consul/server';
import type { Services } from '../../../../src/vscode/services';
import { ClusterTree } from '../../../../src/vscode/tree/clusterTree';
import type { Manifest } from '../../../../src/core/model/model';
import { editorUi } from '../../../../src/vscode/ui/ui';
import {
  activatedServices,
  scriptedUi,
  configure,
  unconfigure,
  until,
  workspaceFolder,
} from '../../../support/editor/hostServices';
import { writeSampleBackup } from '../../../support/editor/folderBackups';

/** Names the cluster of a summary, and adds it to the workspace without encryption, schedule or backup. */
const NAME_AND_ADD = [
  ['Name'],
  ['Encryption', 'None'],
  ['Schedule', 'None'],
  ['Saved in', /workspace/],
  ['Add without a Backup'],
].flat();

describe('Clusters in the editor @repeatable', function () {
  this.timeout(180_000);
  let services: Services;
  let consul: RunningConsul;
  let tree: ClusterTree;
  // Each test gets its own backup folder, because watchers of the previous one would report its backups as missing.
  let tests = 0;
  beforeEach(() => void (tests += 1));
  const backupFolder = () => join(workspaceFolder(), `vault-${tests}`);
  const entry = (fields: Record<string, unknown> = {}) => ({
    system: 'consul',
    address: consul.address,
    backupFolder: backupFolder(),
    ...fields,
  });
  const labels = (nodes: ReturnType<ClusterTree['getChildren']>) =>
    nodes.map((n) => {
      const { label } = tree.getTreeItem(n);
      return typeof label === 'string' ? label : (label?.label ?? '');
    });

  before(async () => {
    services = await activatedServices();
    // The first test adds a cluster, and expects no other one from an earlier file.
    await unconfigure(services);
    consul = await startConsul();
    await consul.request('PUT', '/v1/kv/app/a', { body: 'value' });
    tree = new ClusterTree(
      services.store,
      services.contents,
      services.hosted,
      services.policyStatus,
    );
  });
  after(async () => {
    tree.dispose();
    await consul.stop();
  });
  afterEach(async () => {
    services.ui = editorUi;
    await vscode.commands.executeCommand('workbench.action.closeAllEditors');
    await unconfigure(services);
  });

  const backUp = async (label: string): Promise<Manifest> => {
    const ui = scriptedUi({ picks: ['Label', 'Back Up Now'], inputs: [label] });
    services.ui = ui;
    const [cluster] = services.store.entries;
    assert.ok(cluster);
    await vscode.commands.executeCommand(commands.backUpWithOptions, { entry: cluster });
    assert.match(ui.told.join(), /Backed up/);
    const manifest = services.store.entries[0]?.backups[0]?.files[0].manifest;
    assert.ok(manifest);
    return manifest;
  };

  it('are added with a token that goes to the secret storage and never to the file', async () => {
    const ui = scriptedUi({
      picks: ['Consul', 'Enter a token', ...NAME_AND_ADD],
      inputs: [consul.address, 'the-token-itself', 'added'],
    });
    services.ui = ui;
    await vscode.commands.executeCommand(commands.addCluster);
    const text = await readFile(join(workspaceFolder(), 'cluster-backup.jsonc'), 'utf8');
    assert.doesNotMatch(text, /the-token-itself/);
    assert.match(text, /"secret": "added\.token"/);
    assert.match(ui.told.join(), /Added added: version .*leader .*datacenter dc1/);
    const [cluster] = services.store.entries;
    assert.ok(cluster);
    const resolved = await services.store.resolve(cluster, 'stored');
    assert.equal(resolved.connected.secrets.token, 'the-token-itself');

    // The secret is bound to the address, so a configuration file can't send the token elsewhere.
    await configure(services, {
      clusters: {
        added: entry({ address: 'unix:///nobody/consul.sock', token: { secret: 'added.token' } }),
      },
    });
    const [moved] = services.store.entries;
    assert.ok(moved);
    await assert.rejects(
      services.store.resolve(moved, 'stored'),
      /no stored secret "added\.token"/,
    );
  });

  it('are tested as soon as the address is entered, and keep the typed address for a retry', async () => {
    const prefilled: unknown[] = [];
    const ui = scriptedUi({
      picks: ['HashiCorp Consul', 'No token', ...NAME_AND_ADD],
      decisions: ['Change Address'],
      inputs: ['unix:///nobody/consul.sock', consul.address, 'tried'],
    });
    const inputStep = ui.inputStep.bind(ui);
    ui.inputStep = (step, options) => {
      prefilled.push(options.value);
      return inputStep(step, options);
    };
    services.ui = ui;
    await vscode.commands.executeCommand(commands.addCluster);
    assert.deepEqual(prefilled, ['http://127.0.0.1:8500', 'unix:///nobody/consul.sock', 'dc1']);
    assert.match(ui.told.join(), /Added tried: .*\[Back Up Now\]/);
  });

  it('are revealed without an error while the tree is being read again', async () => {
    // A hidden view has no rows, so each call reads them, and cancels the other's reading.
    await vscode.commands.executeCommand('workbench.view.explorer');
    await configure(services, { clusters: { east: entry(), west: entry() } });
    assert.equal(services.store.entries.length, 2);
    await assert.doesNotReject(Promise.all(services.store.entries.map(services.reveal)));
  });

  it('show an error row with the reason when they are not reachable', async () => {
    await configure(services, {
      clusters: { gone: entry({ address: 'unix:///nobody/consul.sock' }) },
    });
    const [gone] = services.store.entries;
    assert.ok(gone);
    await services.store.refreshHealth(gone);
    const [root] = tree.getChildren();
    assert.ok(root);
    const [error] = tree.getChildren(root);
    assert.equal(error?.kind, 'error');
    const item = tree.getTreeItem(error);
    assert.match(String(item.description), /nobody/);
    assert.match(item.contextValue ?? '', /^error/);
  });

  it('retry from an error row, and plan a failed restore again instead of repeating it', async () => {
    await configure(services, { clusters: { prod: entry() } });
    await backUp('to-restore');
    await configure(services, {
      clusters: { prod: entry({ address: 'unix:///nobody/consul.sock' }) },
    });
    await services.store.refreshHealth();
    const [row, heading] = tree.getChildren(tree.getChildren()[0]);
    const [backup] = tree.getChildren(heading);
    assert.ok(row && backup);
    const ui = scriptedUi({ presses: ['Try Again'] });
    services.ui = ui;
    await vscode.commands.executeCommand(tree.getTreeItem(row).command?.command ?? '', row);
    await until('the error is shown again', () => ui.told.length === 2);
    assert.match(
      ui.told[1] ?? '',
      /Check that .*\[Try Again\] \[Change Address or Login…\] \[Details\]$/,
    );

    await consul.request('PUT', '/v1/kv/kept', { body: 'x' });
    const correctAndRetry = async () => {
      await configure(services, { clusters: { prod: entry() } });
      return 'Try Again';
    };
    services.ui = { ...scriptedUi({}), error: correctAndRetry };
    await vscode.commands.executeCommand(commands.restoreBackup, backup);
    await until(
      'a new plan is shown',
      () => vscode.window.tabGroups.activeTabGroup.activeTab?.label === 'Restore plan: prod',
    );
    assert.equal((await consul.request('GET', '/v1/kv/kept')).status, 200);
  });

  it('repeat a failed backup with its label and mode, also after a second failure', async () => {
    await configure(services, {
      clusters: { prod: entry({ address: 'unix:///nobody/consul.sock' }) },
    });
    const ui = scriptedUi({
      picks: ['prod', 'Label', 'Mode', /stale/i, 'Back Up Now'],
      inputs: ['before upgrade'],
    });
    let failures = 0;
    const correctAtSecondFailure = async () => {
      if (++failures === 2) await configure(services, { clusters: { prod: entry() } });
      return failures > 2 ? undefined : 'Try Again';
    };
    services.ui = { ...ui, error: correctAtSecondFailure };
    await vscode.commands.executeCommand(commands.backUpWithOptions);
    await until('the result', () => failures > 2 || ui.told.join().includes('Backed up'));
    const made = services.store.entries[0]?.backups[0]?.files[0].manifest;
    assert.deepEqual([failures, made?.label, made?.mode], [2, 'before upgrade', 'stale']);
  });

  it('have their secret stored before the configuration names them', async () => {
    const { store } = services;
    const { secrets } = services.machines.local;
    const storeSecret = secrets.store.bind(secrets);
    const errors: string[] = [];
    secrets.store = async (...secret) => {
      // The file watcher can be faster than the secret storage.
      await store.reload();
      await store.refreshHealth();
      for (const { health } of store.entries) {
        if (health.state === 'unreachable') errors.push(health.error.code);
      }
      await storeSecret(...secret);
    };
    services.ui = scriptedUi({
      picks: ['Consul', 'Enter a token', ...NAME_AND_ADD],
      inputs: [consul.address, 'a-token', 'fresh'],
    });
    try {
      await vscode.commands.executeCommand(commands.addCluster);
    } finally {
      secrets.store = storeSecret;
    }
    assert.equal(store.entries[0]?.config.name, 'fresh');
    assert.deepEqual(errors, []);
  });

  it('start a backup with a click on "No backup yet"', async () => {
    await configure(services, { clusters: { empty: entry() } });
    await services.store.refreshBackups();
    const findRow = () =>
      tree
        .getChildren(tree.getChildren()[0])
        .flatMap((row) => (row.kind === 'backups' ? tree.getChildren(row) : row))
        .find((row) => labels([row])[0]?.startsWith('No backup yet'));
    await until('the row', findRow);
    const { command } = tree.getTreeItem(findRow() ?? assert.fail());
    assert.ok(command);
    const titles: unknown[] = [];
    services.ui = {
      ...scriptedUi({}),
      pick: async (_items, { title }) => {
        titles.push(title);
        dismiss();
      },
    };
    const parameters: unknown[] = command.arguments ?? [];
    await vscode.commands.executeCommand(command.command, ...parameters);
    assert.deepEqual(titles, ['Back Up empty']);
  });

  it('show only the cause of an overdue backup', async () => {
    const policy = { schedules: [{ interval: '1h', count: 3 }] };
    await configure(services, { clusters: { late: entry({ policy }) } });
    await writeSampleBackup(backupFolder(), 'late', {
      created: new Date(Date.now() - 5 * 3_600_000),
      origin: { kind: 'schedule', schedule: '1h' },
      check: 'ok',
    });
    await services.store.refreshBackups();
    const problems = () =>
      labels(tree.getChildren(tree.getChildren()[0]).filter(({ kind }) => kind === 'warning'));
    await until('the cause', () => problems()[0]?.startsWith('Schedules off'));
    assert.equal(problems().length, 1);
  });

  it('are encrypted for a public key, including their existing backups', async () => {
    const openpgp = await import('openpgp');
    const keys = await openpgp.generateKey({ userIDs: [{ name: 'Operator' }] });
    const keyFile = join(workspaceFolder(), 'operator.asc');
    await writeFile(keyFile, keys.publicKey);
    const { file } = await writeSampleBackup(backupFolder(), 'prod', {
      created: new Date(),
      check: 'ok',
    });
    const plain = await readFile(join(backupFolder(), 'prod', file));
    await configure(services, { clusters: { prod: entry() } });
    const ui = scriptedUi({
      picks: ['prod', 'OpenPGP public keys'],
      decisions: ['Use These Keys', 'Encrypt Existing Backups'],
    });
    services.ui = { ...ui, openFile: () => Promise.resolve(vscode.Uri.file(keyFile)) };
    await vscode.commands.executeCommand(commands.encryptBackups);
    assert.ok(ui.told.includes('Encrypted 1 backup of prod. [Show Overview]'), ui.told.join());
    const [cluster] = services.store.entries;
    assert.deepEqual(cluster?.config.encryption, { publicKeys: [keyFile] });
    const [backup, ...others] = cluster.backups;
    assert.ok(backup);
    assert.deepEqual(others, []);
    const opened: { data: unknown } = await openpgp.decrypt({
      message: await openpgp.readMessage({ binaryMessage: await readFile(backup.files[0].path) }),
      decryptionKeys: await openpgp.readPrivateKey({ armoredKey: keys.privateKey }),
      format: 'binary',
    });
    assert.ok(plain.equals(opened.data as Uint8Array));
    await rm(keyFile);
  });

  it('show the warnings about a new passphrase in the confirmation, or in one notification', async () => {
    const policy = { schedules: [{ interval: '1h', count: 3 }] };
    const warnings = /may forget secrets.*If the scheduled backups/s;
    await writeSampleBackup(backupFolder(), 'full', { created: new Date(), check: 'ok' });
    await configure(services, { clusters: { full: entry({ policy }), empty: entry({ policy }) } });
    const encrypt = async (name: string) => {
      services.machines.local.secrets.persistenceWarning = 'VS Code may forget secrets.';
      const inputs = ['a passphrase', 'a passphrase'];
      const ui = scriptedUi({ picks: [name, 'Passphrase'], inputs, decisions: [undefined] });
      services.ui = ui;
      await vscode.commands.executeCommand(commands.encryptBackups);
      return {
        question: ui.dialogs.at(-1),
        told: ui.details.filter((one) => /forget|agent|encrypted/.test(one)),
      };
    };
    const full = await encrypt('full');
    assert.deepEqual(full.told, []);
    assert.match(full.question ?? '', warnings);
    const { told } = await encrypt('empty');
    assert.equal(told.length, 1);
    assert.match(told.join(), warnings);
  });

  it('name and enforce the longer minimum of UCP when a passphrase is chosen', async () => {
    const ucp = { system: 'ucp', host: 'unix:///nobody/docker.sock', backupFolder: backupFolder() };
    const encryption = { passphrase: { secret: 'sealed.passphrase' } };
    for (const [command, cluster] of [
      [commands.encryptBackups, ucp],
      [commands.changePassphrase, { ...ucp, encryption }],
    ] as const) {
      await configure(services, { clusters: { sealed: cluster } });
      const ui = scriptedUi({ picks: ['Passphrase'], inputs: [undefined] });
      const problems: unknown[] = [];
      services.ui = {
        ...ui,
        input: (options) => {
          problems.push(...[11, 12].map((length) => options.validateInput?.('x'.repeat(length))));
          return ui.input(options);
        },
      };
      await vscode.commands.executeCommand(command, { entry: services.store.entries[0] });
      assert.match(String(problems[0]), /UCP 3\.0 and later .*at least 12 /);
      assert.deepEqual(problems.slice(1), [undefined]);
      assert.match(ui.asked.at(-1) ?? '', /UCP 3\.0 and later .*at least 12 /);
    }
  });

  it('get their health even if the configuration is reloaded during the request', async () => {
    await configure(services, {
      clusters: { gone: entry({ address: 'unix:///nobody/consul.sock' }) },
    });
    const [asked] = services.store.entries;
    assert.ok(asked);
    const answer = services.store.refreshHealth(asked);
    services.store.entries.forEach((shown) => (shown.health = { state: 'unknown' }));
    await Promise.all([services.store.reload(), answer]);
    const [shown] = services.store.entries;
    assert.notEqual(shown, asked);
    assert.equal(shown?.health.state, 'unreachable');
  });

  it('show configuration problems beside the valid clusters', async () => {
    await configure(services, {
      clusters: { good: entry(), bad: { system: 'consul', adress: 1 } },
    });
    const roots = tree.getChildren();
    assert.deepEqual(
      roots.map((n) => n.kind),
      ['problem', 'cluster'],
    );
    assert.match(String(tree.getTreeItem(roots[0] ?? assert.fail()).description), /adress/);
  });

  it('show a warning when certificate verification is off', async () => {
    await configure(services, { clusters: { open: entry({ insecureSkipVerify: true }) } });
    const [root] = tree.getChildren();
    assert.ok(root);
    await until('the warning', () =>
      labels(tree.getChildren(root)).some((label) => label.includes('not verified')),
    );
  });

  it('are backed up, verified, labelled, planned, restored and deleted', async () => {
    await configure(services, { clusters: { prod: entry() } });
    const manifest = await backUp('first-one');
    assert.equal(manifest.verification?.result, 'ok');
    const node = () => {
      const [cluster] = services.store.entries;
      assert.ok(cluster);
      return { entry: cluster, backup: cluster.backups.find((b) => b.id === manifest.id) };
    };

    let ui = scriptedUi({});
    services.ui = ui;
    await vscode.commands.executeCommand(commands.verifyBackup, node());
    assert.match(ui.told.join(), /is intact: checksums match/);

    services.ui = scriptedUi({ inputs: ['renamed'] });
    await vscode.commands.executeCommand(commands.labelBackup, node());
    assert.equal(node().backup?.files[0].manifest.label, 'renamed');

    // A dry run ends after the plan, without questions or changes.
    await consul.request('PUT', '/v1/kv/late', { body: 'x' });
    services.ui = scriptedUi({});
    await vscode.commands.executeCommand(commands.planRestore, node());
    assert.equal((await consul.request('GET', '/v1/kv/late')).status, 200);
    assert.equal(node().entry.backups.length, 1);

    services.ui = scriptedUi({ confirm: false });
    await vscode.commands.executeCommand(commands.deleteBackup, node());
    assert.ok(node().backup);
    ui = scriptedUi({ confirm: true });
    services.ui = ui;
    await vscode.commands.executeCommand(commands.deleteBackup, node());
    assert.match(ui.asked.join(), /Delete backup "renamed" of cluster "prod"\?/);
    assert.deepEqual(node().entry.backups, []);
  });

  it('see a file dropped into the backup folder, and one that another program wrote or deleted', async () => {
    await configure(services, { clusters: { prod: entry() } });
    const manifest = await backUp('to-copy');
    const folder = join(backupFolder(), 'prod');
    await copyFile(join(folder, manifest.file), join(folder, 'dropped.snap'));
    const dropped = () =>
      services.store
        .findBackup(THIS_MACHINE, manifest.id)
        ?.backup.files.find((one) => one.manifest.file === 'dropped.snap');
    await until('the dropped file has joined its backup', () => dropped() !== undefined);
    assert.equal(dropped()?.manifest.verification?.result, 'ok');
    await rm(join(folder, 'dropped.snap'));
    await until('its absence is seen', () => dropped()?.state === 'missing');
  });

  it('show backups newest first, 200 at once and the older ones in pages @once', async () => {
    await configure(services, { clusters: { prod: entry() } });
    const { file, ...manifest } = await backUp('template');
    const folder = join(backupFolder(), 'prod');
    await mkdir(folder, { recursive: true });
    for (let i = 0; i < 450; i++) {
      const id = `01ARZ3NDEKTSV4RRFFQ69G${String(i).padStart(4, '0')}`;
      const name = `many-${i}.snap`;
      const created = new Date(Date.UTC(2020, 0, 1) + i * 3_600_000).toISOString();
      await copyFile(join(folder, file), join(folder, name));
      const copy = { ...manifest, id, file: name, created, finished: created, label: `many-${i}` };
      await writeFile(join(folder, `${name}.manifest.json`), JSON.stringify(copy));
    }
    await services.store.refreshBackups();
    const [root] = tree.getChildren();
    assert.ok(root);
    const newest = tree.getChildren(tree.getChildren(root).find(({ kind }) => kind === 'backups'));
    assert.deepEqual(labels(newest).slice(0, 3), ['template', 'many-449', 'many-448']);
    assert.deepEqual(labels(newest).slice(10), ['Older']);
    const older = tree.getChildren(newest.at(-1));
    assert.equal(older.length, 202);
    assert.equal(labels(tree.getChildren(older.at(-1))).at(-1), 'many-0');
  });

  it('encrypt with a passphrase that is entered twice, and open the encrypted backups', async () => {
    const encryption = { passphrase: { secret: 'prod.passphrase' } };
    await configure(services, { clusters: { prod: entry({ encryption }) } });
    const ui = scriptedUi({
      picks: ['Label', 'Back Up Now', 'Mode', '(stale)', 'Label', 'Back Up Now'],
      inputs: ['secret-one', 'correct horse battery', 'correct horse battery', 'secret-two'],
    });
    services.ui = ui;
    const cluster = () => ({ entry: services.store.entries[0] });
    await vscode.commands.executeCommand(commands.backUpWithOptions, cluster());
    await vscode.commands.executeCommand(commands.backUpWithOptions, cluster());
    const backups = services.store.entries[0]?.backups ?? [];
    assert.equal(backups.length, 2, ui.told.join());
    for (const backup of backups) {
      assert.match(backup.files[0].path, /\.snap\.gpg$/);
      const bytes = await readFile(backup.files[0].path);
      assert.notEqual(bytes[0], 0x1f, 'gzip stands on disk in clear');
    }
    const told = scriptedUi({});
    services.ui = told;
    await vscode.commands.executeCommand(commands.verifyBackup, {
      ...cluster(),
      backup: backups[0],
    });
    assert.match(told.told.join(), /is intact/);
  });

  it('refuse an invalid label', async () => {
    await configure(services, { clusters: { prod: entry() } });
    const [cluster] = services.store.entries;
    assert.ok(cluster);
    const resolved = await services.store.resolve(cluster, 'stored');
    await assert.rejects(
      services.machines.local.call('backup', {
        cluster: resolved,
        label: '..bad\n',
        origin: { kind: 'manual' },
      }),
      /\.\.bad/,
    );
  });
});
