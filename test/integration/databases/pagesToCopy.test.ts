import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { RunningEngine } from '../../programs/docker/engine';
import { temporaryFolder } from '../../programs/folders';
import { noLog } from '../../programs/log';
import { type RunningMinio, startMinio } from '../../programs/storage/minio';
import { ADMIN_KEYS } from '../../programs/storage/s3Server';
import { followExample } from '../../support/examples';
import { type ComposeShop, queryShop, startComposeShop } from '../../support/machines/composeShop';
import { linesOf, printedBlock, printedIn } from '../../support/printedCommands';
import type { Answer } from '../cli/support/onTerminal';
import { PageReader } from '../cli/support/pageReader';
import { ACCEPT, acceptWith, copiesAt, inSummary, named } from '../cli/support/setupAnswers';

const CONFIGURATION = '.config/cluster-backup/cluster-backup.jsonc';
const CONFIRM: Answer = [/to confirm: /, 'shop'];
const TYPED_PASSPHRASE = 'plum cactus violin orbit ladder';
const KEYS: Answer[] = [
  [/Access key ID for .*: /, ADMIN_KEYS.id],
  [/Secret access key: /, ADMIN_KEYS.secret],
];
const firstAnswers = (location: string): Answer[] => [
  [/Select a cluster.*: /, ''],
  ...named('shop'),
  ...copiesAt(location),
];
/** The passphrase is typed once, because it opens a backup. */
const SETUP: Answer[] = [
  [/Passphrase for .*: /, TYPED_PASSPHRASE],
  [/AWS_ACCESS_KEY_ID.*: /, ADMIN_KEYS.id],
  [/AWS_SECRET_ACCESS_KEY.*: /, ADMIN_KEYS.secret],
];
const KEY_VARIABLES = `AWS_ACCESS_KEY_ID=${ADMIN_KEYS.id} AWS_SECRET_ACCESS_KEY=${ADMIN_KEYS.secret}`;
const PASSPHRASE_VARIABLE = `CLUSTER_BACKUP_SECRET_SHOP_PASSPHRASE='${TYPED_PASSPHRASE}'`;
const ORDERS = 'SELECT count(*) FROM orders';

describe('The README and the pages to copy from, with their commands as printed', function () {
  this.timeout(600_000);
  const stops: (() => Promise<void>)[] = [];
  let top: string;
  let shop: ComposeShop;
  let s3: RunningMinio;

  async function readerAt(name: string, engine: RunningEngine): Promise<PageReader> {
    const reader = new PageReader(join(top, name), { DOCKER_HOST: engine.host });
    await reader.install({ docker: engine.cli });
    // On real machines, the stored path leads to the new engine.
    if (engine !== shop.engine) await reader.type(`ln -sf ${engine.socket} ${shop.engine.socket}`);
    return reader;
  }
  const readmeBucket = () => `s3://${s3.bucket}/readme?endpoint=${s3.endpoint}`;
  const copies = async () =>
    (await s3.mc('find', `minio/${s3.bucket}`, '--name', '*.tar*.gpg')).split('\n').filter(Boolean);

  before(async () => {
    const folder = await temporaryFolder('pages');
    top = folder.path;
    s3 = await startMinio();
    stops.push(s3.stop, folder.remove);
    shop = await startComposeShop(noLog, (stop) => stops.unshift(stop));
  });
  after(async () => {
    for (const stop of stops) await stop();
  });

  it('lead from a Compose project to a proven backup in a bucket, and restore it', async () => {
    const location = `s3://${s3.bucket}/clusters?endpoint=${s3.endpoint}`;
    const setup = printedBlock('docs/guide.md', '2. Run it every night');
    const proof = printedBlock('docs/guide.md', '3. Prove that you could restore');
    const restore = printedBlock('docs/guide.md', '4. Restore when you need to');
    const reader = await readerAt('old', shop.engine);

    const answers: Answer[] = [
      ...firstAnswers(location),
      ...KEYS,
      ...acceptWith(TYPED_PASSPHRASE),
      [/Start the schedule.*: /, 'no'],
    ];
    await followExample(
      'docs/guide.md',
      'cluster-backup init',
      (init) => reader.type(init, answers),
      {
        's3://BUCKET/PREFIX?endpoint=https://HOST': location,
      },
    );
    assert.equal((await copies()).length, 1);

    // The first backup counts for the schedule.
    await reader.type(setup, SETUP);
    assert.equal(await reader.runCron(), '');
    assert.equal((await copies()).length, 1);

    const proven = await reader.type(proof);
    assert.match(proven, /intact[^]*2 tables, 1,002 rows/);
    await followExample('docs/guide.md', 'cluster-backup status', (status) => reader.type(status));

    const only = 'cluster-backup restore shop --dry-run --only';
    const refused = await reader.type(`${only} ${shop.folder}`, [], 2);
    const [, meant = ''] = /Did you mean\s+("folder\/\S+")\?/.exec(refused) ?? assert.fail(refused);
    assert.match(await reader.type(`${only} ${meant}`), /Restore plan: shop/);

    await queryShop(shop.engine, 'DELETE FROM orders');
    await reader.type(restore, [CONFIRM]);
    assert.equal(await queryShop(shop.engine, ORDERS), '1000');
  });

  it('protect a Compose project with the questions of init', async () => {
    const reader = await readerAt('asked', shop.engine);
    const before = (await copies()).length;
    const asked = await reader.type(printedIn('README.md', 'cluster-backup init'), [
      ...firstAnswers(readmeBucket()),
      [/Access key ID for .*: /, ADMIN_KEYS.id],
      [/Secret access key: /, 'a wrong key'],
      ...KEYS,
      ...acceptWith(TYPED_PASSPHRASE),
      [/Backed up "shop"[^]*was copied to[^]*Start the schedule.*: /, ''],
    ]);
    assert.doesNotMatch(asked, /Nothing runs/);
    assert.equal((await copies()).length, before + 1);
    assert.equal(await reader.runCron(), '');
    for (const secret of [TYPED_PASSPHRASE, ADMIN_KEYS.secret]) assert.ok(!asked.includes(secret));
    const status = await reader.type('cluster-backup status');
    assert.doesNotMatch(status, /Nothing runs|not known/);
    assert.match(await reader.type('cat $(find ~ -name "*.once")'), /"everyMinutes":15/);
    assert.match(await reader.type(`${PASSPHRASE_VARIABLE} cluster-backup ls shop dump/`), /db/);
  });

  it('lead from only the bucket to running data on an empty machine', async () => {
    const engine = await shop.startMachine();
    await shop.engine.stopDaemon();
    for (const lost of [shop.folder, join(top, 'old')]) await rm(lost, { recursive: true });
    // The address has the endpoint, but not the folder: both clusters' locations are further down.
    const [init = ''] = linesOf(printedBlock('docs/disaster-recovery.md', 'New machine'));
    const [backUp = '', setup = ''] = linesOf(
      printedBlock('docs/disaster-recovery.md', 'Protect the new machine'),
    );
    const commands = [
      init.replace('BUCKET/PREFIX', `${s3.bucket}?endpoint=${s3.endpoint}`),
      'docker ps',
      `${KEY_VARIABLES} ${PASSPHRASE_VARIABLE} ${backUp.replace('prod', 'shop')}`,
      setup,
      'cluster-backup status',
    ];
    const reader = await readerAt('new', engine);
    const before = (await copies()).length;

    const shown = await reader.type(commands.join('\n'), [
      ...KEYS,
      [/1 {2}s3:\S+\/clusters\?endpoint=[^]*Select a location.*: /, ''],
      [/only a test.*: /, ''],
      [/Passphrase of .*: /, TYPED_PASSPHRASE],
      [/Connect as the lost machine did\?/, ''],
      [/Rehearse a restore every week.*: /, 'no'],
      [/Add "shop" to/, ''],
      [/Show the plan.*: /, ''],
      [/Restore the project to .*: /, '~/moved'],
      CONFIRM,
      inSummary('save without a backup'),
      [/Start the schedule.*: /, 'no'],
      [/Passphrase for .*: /, 'a typo'],
      [/again: /, TYPED_PASSPHRASE],
      ...SETUP,
    ]);
    assert.doesNotMatch(shown, /has no backups/);
    assert.match(shown, /Up .*shop-web-1[^]*\bRestorable/);
    assert.equal(await queryShop(engine, ORDERS), '1000');
    assert.ok(existsSync(join(reader.home, 'moved/.env')));
    assert.ok((await copies()).length > before);
    assert.equal(await reader.runCron(), '');
  });

  it('recover from only the bucket, with a typed passphrase', async () => {
    const engine = await shop.startMachine();
    const reader = await readerAt('bare', engine);
    const init = `cluster-backup init --from "${readmeBucket()}"`;
    const added = await reader.type(init, [
      ...KEYS,
      [/only a test.*: /, ''],
      [/Passphrase of .*: /, TYPED_PASSPHRASE],
      [/Connect as the lost machine did\?/, ''],
      [/Rehearse a restore every week.*: /, ''],
      [/Add "shop" to/, ''],
      [/Show the plan.*: /, 'no'],
      [/Store the secrets.*: /, 'no'],
    ]);
    assert.match(added, /restore \w{26}[^]*Nothing runs the schedule[^]*agent start/);
    const configuration = await readFile(join(reader.home, CONFIGURATION), 'utf8');
    assert.match(configuration, /^ +"rehearse"/m);
    await reader.type('cluster-backup restore shop', [
      ...KEYS,
      [/Passphrase .*: /, TYPED_PASSPHRASE],
      [/Restore the project to .*: /, ''],
      CONFIRM,
    ]);
    assert.equal(await queryShop(engine, ORDERS), '1000');
    const status = await reader.type(`${KEY_VARIABLES} cluster-backup status`, [], 4);
    assert.match(status, /Nothing runs the schedules/);
    assert.doesNotMatch(status, /off since/);
  });

  it('start the schedule after a recovery, without asking for the secrets again', async () => {
    const engine = await shop.startMachine();
    const reader = await readerAt('again', engine);
    const shown = await reader.type(`cluster-backup init --from "${readmeBucket()}"`, [
      ...KEYS,
      [/only a test.*: /, ''],
      [/Passphrase of .*: /, TYPED_PASSPHRASE],
      [/Connect as the lost machine did\?/, ''],
      [/Rehearse a restore every week.*: /, 'no'],
      [/Add "shop" to/, ''],
      [/Show the plan.*: /, ''],
      [/Restore the project to .*: /, '~/moved'],
      CONFIRM,
      ACCEPT,
      [/Backed up "shop"[^]*Start the schedule.*: /, ''],
    ]);
    assert.doesNotMatch(shown, /Nothing runs/);
    const status = await reader.type('cluster-backup status');
    assert.match(status, /^Restorable/m);
  });
});
