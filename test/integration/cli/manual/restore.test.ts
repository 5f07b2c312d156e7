import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { followExample } from '../../../support/examples';
import { printedBlock } from '../../../support/printedCommands';
import { ComposeMachine } from '../../compose/support/composeMachine';
import type { Answer } from '../support/onTerminal';
import { PageReader } from '../support/pageReader';

const SHOP = `services:
  web:
    image: shell:1
    command: sleep 1000
    stop_grace_period: 0s
    volumes: ['uploads:/uploads']
volumes: { uploads: {} }
`;
const PRICES = 'tea,4.50\n';
const CONFIRM: Answer = [/to confirm: /, 'shop'];

describe('The pages on restoring and on the status, with a Compose project', function () {
  this.timeout(300_000);
  let machine: ComposeMachine;
  let reader: PageReader;
  const type = (command: string) => reader.type(command);
  const confirm = (command: string) => reader.type(command, [CONFIRM]);
  const typeAtRisk = (command: string) => reader.type(command, [], 4);
  const inUploads = (script: string) =>
    machine.engine.docker('exec', '-w', '/uploads', 'shop-web-1', 'sh', '-c', script);

  async function backUpEmptiedVolume(): Promise<void> {
    await inUploads('rm *');
    await typeAtRisk('cluster-backup backup shop');
  }

  before(async () => {
    machine = await ComposeMachine.make();
    await machine.up('shop', SHOP);
    await inUploads(`printf '${PRICES}' > prices.csv; seq 5000 > logo.png`);
    reader = await new PageReader(join(machine.site.folder, 'reader')).install();
    const clusters = { shop: { system: 'docker', host: machine.engine.host } };
    await reader.append(
      '.config/cluster-backup/cluster-backup.jsonc',
      JSON.stringify({ clusters }),
    );
    await type('cluster-backup backup shop');
  });
  after(() => machine.remove());

  it('restore everything, and list the safety backup', async () => {
    await inUploads('echo wrong > prices.csv; touch newer');
    await followExample(
      'docs/restore.md',
      'cluster-backup restore shop --conflict replace',
      confirm,
    );
    assert.equal(await inUploads('ls; cat prices.csv'), `logo.png\nprices.csv\n${PRICES}`);
    await followExample('docs/restore.md', 'cluster-backup list shop', type);
  });

  it('restore one file, and keep the others', async () => {
    await inUploads('echo wrong > prices.csv; echo kept > newer');
    await followExample(
      'docs/restore.md',
      'cluster-backup ls shop volume/node1/shop_uploads/',
      type,
    );
    await followExample(
      'docs/restore.md',
      'cluster-backup restore shop --only volume/node1/shop_uploads/prices.csv',
      confirm,
    );
    assert.equal(await inUploads('cat prices.csv newer'), `${PRICES}kept\n`);
  });

  it('get one file onto the disk', async () => {
    await followExample(
      'docs/restore.md',
      'cluster-backup export shop rescued --only volume/node1/shop_uploads/prices.csv',
      type,
      { '/home/ops': reader.home },
    );
    await followExample(
      'docs/restore.md',
      'cluster-backup cat shop volume/node1/shop_uploads/prices.csv',
      type,
    );
    assert.equal(await readFile(join(reader.home, 'rescued/prices.csv'), 'utf8'), PRICES);
  });

  it('show an emptied volume, and get its contents back', async () => {
    await backUpEmptiedVolume();
    const status = await followExample('docs/status.md', 'cluster-backup status shop', typeAtRisk);
    const id = /restore\s+(\w{26})/.exec(status)?.[1] ?? assert.fail(status);
    await confirm(printedBlock('docs/status.md', 'Get lost data back', { BACKUP: id }));
    assert.equal(await inUploads('cat prices.csv'), PRICES);
    assert.match(await type('cluster-backup status shop'), /\bRestorable/);
  });

  it('acknowledge an emptied volume', async () => {
    await backUpEmptiedVolume();
    await followExample(
      'docs/status.md',
      'cluster-backup repair shop --acknowledge volume/node1/shop_uploads',
      confirm,
    );
    assert.match(await type('cluster-backup status shop'), /\bRestorable/);
  });
});
