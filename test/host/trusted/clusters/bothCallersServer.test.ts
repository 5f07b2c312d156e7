import assert from 'node:assert/strict';
import { parse } from 'jsonc-parser';
import * as vscode from 'vscode';
import { userFolders } from '../../../../src/host/environment/userFolders';
import { commands } from '../../../../src/ids';
import { readServers, removeServer } from '../../../../src/servers/serverList';
import type { Services } from '../../../../src/vscode/services';
import { editorUi } from '../../../../src/vscode/ui/ui';
import { onLaptop, type Reaction } from '../../../integration/cli/support/onLaptop';
import { type Laptop, startLaptop } from '../../../programs/server/laptop';
import { COPIES, type RunningServer, startServer } from '../../../programs/server/server';
import { activatedServices, scriptedUi, until } from '../../../support/editor/hostServices';

const PASSPHRASE = 'seven green lamps on a wet roof';
const WEB1 = { name: 'web1', address: 'ssh://web1' };

/** One question, as each caller shows it and as it is answered there. */
interface Row {
  editor?: [shown: RegExp, answer: { pick?: string | RegExp; input?: string }];
  terminal?: Reaction;
}

const HOST: Row = { editor: [/^Add Server$/, { pick: 'web1' }], terminal: [/Select a server/, ''] };

const inSummary = (label: string): Row => ({
  editor: [/Add Cluster: \w+$/, { pick: label }],
  terminal: [/Press Enter to accept/, label],
});

/** Each caller has its own laptop and server. Each test continues where the previous one ended. */
describe('Adding a server in the editor and in a terminal', function () {
  this.timeout(240_000);
  const { PATH } = process.env;
  let services: Services;
  let editorLaptop: Laptop;
  let terminalLaptop: Laptop;
  let servers: RunningServer[];

  before(async () => {
    services = await activatedServices();
    editorLaptop = await startLaptop();
    terminalLaptop = await startLaptop();
    servers = await Promise.all(
      [editorLaptop, terminalLaptop].map((laptop) => startServer(laptop, { consul: true })),
    );
    process.env['PATH'] = editorLaptop.env['PATH'];
  });
  after(async () => {
    await removeServer(services.machines.local.folders, WEB1);
    await services.store.reload();
    process.env['PATH'] = PATH;
    services.ui = editorUi;
    await Promise.all([editorLaptop.stop(), terminalLaptop.stop()]);
  });

  async function inEditor(rows: Row[], { confirm }: { confirm: boolean }) {
    const steps = rows.flatMap(({ editor }) => (editor ? [editor] : []));
    const ui = scriptedUi({
      typed: ['web1'],
      picks: steps.flatMap(([, { pick }]) => pick ?? []),
      inputs: steps.flatMap(([, { input }]) => input ?? []),
      confirm,
    });
    services.ui = ui;
    await vscode.commands.executeCommand(commands.addServer);
    assert.equal(ui.asked.length, steps.length, [...ui.asked, ...ui.details].join('\n'));
    for (const [at, [shown]] of steps.entries()) assert.match(ui.asked[at] ?? '', shown);
  }

  async function inTerminal(rows: Row[]) {
    const reactions = rows.flatMap(({ terminal }) => (terminal ? [terminal] : []));
    const result = await onLaptop(terminalLaptop, 'init --server', reactions);
    assert.match(result.out, new RegExp(reactions.map(([shown]) => shown.source).join('[^]*')));
    return result;
  }

  const storedLists = () =>
    Promise.all(
      [services.machines.local.folders, userFolders(terminalLaptop.env)].map(readServers),
    );

  it('lists no server if the installation is declined', async () => {
    const rows: Row[] = [HOST, { editor: [/^Install/, {}], terminal: [/Install\?/, 'no'] }];
    await inEditor(rows, { confirm: false });
    assert.match((await inTerminal(rows)).out, /Nothing was installed on web1/);
    assert.deepEqual(await storedLists(), [[], []]);
  });

  it('stores the same server and configuration, and starts the schedules, in one login', async () => {
    const rows: Row[] = [
      HOST,
      { editor: [/^Install/, {}], terminal: [/Install\?/, ''] },
      { editor: [/Add Cluster$/, { pick: /^\$\(search\)/ }], terminal: [/Select a cluster/, ''] },
      inSummary('Name'),
      { editor: [/Name/, { input: 'prod' }], terminal: [/Name for the cluster/, 'prod'] },
      inSummary('Copy'),
      // In a terminal, the address shows the type of the location.
      { editor: [/Location/, { pick: 'Folder' }] },
      { editor: [/Location/, { input: COPIES }], terminal: [/Location for copies/, COPIES] },
      inSummary('Add and Back Up Now'),
      {
        editor: [/a new passphrase/, { input: PASSPHRASE }],
        terminal: [/New passphrase/, PASSPHRASE],
      },
      { editor: [/again/, { input: PASSPHRASE }], terminal: [/again/, PASSPHRASE] },
    ];
    const expectedLogins = servers.map(({ link }) => link.logins + 1);
    await inEditor(rows, { confirm: true });
    const { code, out } = await inTerminal(rows);
    assert.equal(code, 0, out);
    assert.deepEqual(
      servers.map(({ link }) => link.logins),
      expectedLogins,
    );
    assert.deepEqual(await storedLists(), [[WEB1], [WEB1]]);
    const [byEditor = '', byTerminal = ''] = await Promise.all(
      servers.map((server) => server.run('cat .config/cluster-backup/cluster-backup.jsonc')),
    );
    assert.deepEqual(parse(byEditor), parse(byTerminal));
    for (const server of servers) {
      assert.match(await server.run('crontab -l'), /agent/);
      await until('the first copy', () => server.run(`find ${COPIES} -name '*.gpg'`));
    }
  });

  it('offers another cluster for a server that is already added', async () => {
    const question = /Add another cluster\?/;
    const rows: Row[] = [HOST, { editor: [question, {}], terminal: [question, ''] }];
    await inEditor(rows, { confirm: false });
    assert.equal((await inTerminal(rows)).code, 0);
    assert.deepEqual(await storedLists(), [[WEB1], [WEB1]]);
  });
});
