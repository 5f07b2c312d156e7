import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { editors } from '../../../../src/systems/formats';
import { inspectOperations } from '../../../../src/runtime/calls/inspectOperations';
import { applicableEntries, type Cell, type Table } from '../../../../src/core/model/sheet';
import { fileSheet } from '../../../../src/sheets/fileSheet';
import { repositoryRoot, temporaryFolder } from '../../../programs/folders';
import { metaFor, metaJson } from '../../../support/snapshots/archives';
import { fixture } from '../../../support/snapshots/fixtures';
import { mixedRecords, stateBin } from '../../../support/snapshots/records';
import {
  smallCluster,
  swarmArchive,
  tarWith,
  type TestArchive,
} from '../../../support/snapshots/swarm';
import { ucpArchive, ucpMembers } from '../../../support/snapshots/ucp';
import { encryptBytes, passphrase } from '../../openpgp/fixtures';
import { coreContext } from '../../core/mocks';

const MIXED = 'consul-1.10-mixed.snap';

async function inspect(path: string, assumed: string) {
  const editor = [...editors].find(([, id]) => id === assumed)?.[0] ?? '';
  const source = { kind: 'file', path } as const;
  const request = { source, editor, decryption: { passphrase } };
  const file = await inspectOperations.inspect(request, coreContext());
  const { verdict, ...sheet } = fileSheet(file);
  assert.ok(verdict);
  return { ...file, sheet: { ...sheet, verdict } };
}
type OpenedBackup = Awaited<ReturnType<typeof inspect>>;

describe('The sheet of a backup', () => {
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  before(async () => {
    folder = await temporaryFolder('sheet');
  });
  after(() => folder.remove());

  const open = async (name: string, bytes: Uint8Array, assumed = 'consul') => {
    const path = join(folder.path, name);
    await writeFile(path, bytes);
    return inspect(path, assumed);
  };
  const verdict = ({ sheet }: OpenedBackup) => [sheet.verdict.tone, sheet.verdict.title];
  const table = ({ sheet }: OpenedBackup, id: string): Table => {
    const found = applicableEntries(sheet.tables).find((one) => one.id === id);
    assert.ok(found, `no table ${id}`);
    return found;
  };
  const text = (cell: Cell | undefined) =>
    typeof cell === 'object' ? [cell.text, ...(cell.lines ?? [])].join('\n') : String(cell);
  const told = ({ sheet }: OpenedBackup) => JSON.stringify(sheet.notices);

  describe('of Consul', () => {
    it('shows what was verified, and the totals by record type', async () => {
      const opened = await open('a.snap', fixture(MIXED));
      assert.deepEqual(verdict(opened), ['good', 'Verified']);
      const { sheet } = opened;
      assert.match(sheet.verdict.text ?? '', /every checksum matches, and all \d+ records were/);
      assert.equal(opened.notRestorable, undefined);
      assert.ok(
        opened.browsable && applicableEntries(sheet.figures).some(([, what]) => what === 'keys'),
      );
      assert.deepEqual(table(opened, 'types').rows[0]?.cells, ['Register', 33, 24_900]);
      assert.ok(
        applicableEntries(sheet.facts).some(([, value]) => value === '2-3272-1795273087137'),
      );
      assert.equal(sheet.title, 'Consul snapshot');
    });

    it('names the cluster if the manifest does', async () => {
      const backupFolder = join(repositoryRoot, 'test/support/stored/version1/vault/prod');
      const path = join(backupFolder, 'latest.snap');
      const opened = await inspect(path, 'consul');
      assert.equal(opened.sheet.title, 'Consul snapshot of prod');
      assert.ok(
        applicableEntries(opened.sheet.facts).some(
          ([name, value]) => name === 'Cluster' && value === 'prod',
        ),
      );
    });

    it('shows the error and the readable part of a damaged snapshot', async () => {
      const cut = await open('cut.snap', fixture(MIXED).subarray(0, 4000));
      assert.equal(cut.error?.code, 'snapshot.truncated');
      assert.deepEqual(verdict(cut), ['bad', 'Damaged']);
      assert.match(
        JSON.stringify(cut.sheet.verdict.facts),
        /the first [\d,]+ entries of the snapshot/,
      );
      assert.match(cut.notRestorable ?? '', /intact/);
      assert.ok(table(cut, 'types').rows.length > 0);
    });

    it('reports a file whose format is not recognised', async () => {
      for (const [name, bytes] of [
        ['a.snap', Buffer.from('\0nothing of ours'.repeat(99))],
        ['b.snap', await tarWith([{ name: 'etc/hosts', content: 'x' }])],
      ] as const) {
        const opened = await open(name, bytes);
        assert.deepEqual(verdict(opened), ['warning', 'Not a supported backup']);
        assert.ok(!opened.browsable && opened.sheet.verdict.next !== undefined);
      }
    });

    it('reads a bare state.bin with its keys, but offers no restore of it', async () => {
      const state = stateBin(mixedRecords());
      await mkdir(join(folder.path, 'raft'));
      await writeFile(join(folder.path, 'raft', 'meta.json'), metaJson(metaFor(state)));
      const opened = await open('raft/state.bin', state);
      assert.deepEqual(verdict(opened), ['good', 'Verified']);
      assert.match(opened.sheet.verdict.text ?? '', /meta\.json/);
      assert.ok(opened.notRestorable !== undefined && !opened.browsable);
      assert.ok(table(opened, 'keys').rows.length > 0);
    });
  });

  describe('of a swarm', () => {
    const left = { kind: 'volume', name: 'orders', node: 'n2', message: 'The disk is gone.' };
    const lacking = async (reason: 'notKept' | 'notReached' | 'notChosen') => {
      const change: TestArchive['change'] = (manifest) => {
        manifest.left.push({ ...left, reason });
        manifest.notes.push('Left out: volume orders on n2.', 'Secrets have no payload.');
      };
      return open('a.swarm.tar', await swarmArchive({ ...(await smallCluster()), change }));
    };

    it('shows stacks, services and volumes with their actions', async () => {
      const opened = await open('a.swarm.tar', await swarmArchive(await smallCluster()));
      assert.deepEqual(verdict(opened), ['good', 'Verified']);
      assert.equal(opened.sheet.title, 'Docker Swarm backup of production');
      const [shop] = table(opened, 'stacks').rows;
      assert.deepEqual(shop?.cells, ['shop', 1, 1, 'Yes']);
      assert.equal(applicableEntries(shop.actions)[0]?.id, 'compose');
      const [web] = table(opened, 'services').rows;
      assert.deepEqual(web?.cells.map(text), [
        'shop_web\nstack shop',
        'nginx:1',
        '2 replicas',
        '\nvolume data → /data\nport 8080 → 80/tcp\nnetworks: net1\nsecrets: key\nconfigs: site',
      ]);
      const [data] = table(opened, 'volumes').rows;
      assert.deepEqual(applicableEntries(data?.actions)[0]?.on, 'volume/node1/data/');
    });

    it('stores and shows no password of a share', async () => {
      const message = 'mount //nas/s, data: username=me,password=s3cret: no such host';
      const change: TestArchive['change'] = (manifest) => {
        manifest.left.push({ ...left, reason: 'notKept', message });
        manifest.notes.push(`Left out: ${message}`, message);
      };
      const bytes = await swarmArchive({ ...(await smallCluster()), change });
      assert.ok(!bytes.includes('s3cret'));
      const opened = await open('a.swarm.tar', bytes);
      assert.match(told(opened), /password=\*{8}: no such host/);
    });

    it('marks a backup as incomplete if requested data is missing, and gives the reason once', async () => {
      const opened = await lacking('notKept');
      assert.deepEqual(verdict(opened), ['warning', 'Incomplete']);
      assert.match(opened.sheet.verdict.text ?? '', /^Missing: volume orders on n2\. /);
      assert.equal(opened.notRestorable, undefined);
      assert.equal(told(opened).split('orders').length - 1, 1);
      assert.match(told(opened), /Could not be read.*Secrets have no payload\./);
      // Volumes that were unreachable or not chosen do not make the backup incomplete.
      for (const reason of ['notReached', 'notChosen'] as const) {
        assert.deepEqual(verdict(await lacking(reason)), ['good', 'Verified']);
      }
    });
  });

  describe('of UCP or MKE', () => {
    it('shows the vendor’s rule, the volumes, and the certificates with their expiry', async () => {
      // Encrypted, with a name that does not reveal the format.
      const opened = await open('backup.tar', await encryptBytes(await ucpArchive()), 'ucp');
      const names = applicableEntries(opened.sheet.facts).map(([name]) => name);
      assert.ok(names.includes('Rehearsal'));
      assert.deepEqual(verdict(opened), ['good', 'Verified']);
      assert.equal(opened.encryption.kind, 'passphrase');
      const results = table(opened, 'conditions').rows.map(({ cells }) => text(cells[1]));
      assert.deepEqual(results, ['Holds', 'Holds']);
      assert.equal(table(opened, 'volumes').rows.length, 12);
      const ends = table(opened, 'certificates').rows.map(({ cells }) => text(cells[2]));
      assert.match(ends.sort().join(), /^Expired .* ago\n.*Valid for /s);
    });

    it('never shows an unusable or incomplete backup as verified', async () => {
      const few = await open('few.ucp.tar', await tarWith(ucpMembers().slice(0, 9)));
      assert.deepEqual(verdict(few), ['bad', 'Complete, but not usable']);
      assert.match(text(table(few, 'conditions').rows[0]?.cells[2]), /missing or empty/);
      const bytes = await ucpArchive();
      const cut = await open('cut.ucp.tar', bytes.subarray(0, Math.floor(bytes.length * 0.7)));
      assert.deepEqual(verdict(cut), ['bad', 'Incomplete']);
      assert.match(JSON.stringify(cut.sheet.verdict.facts), /\d+ of \d+ volumes complete/);
      // Files in the unreadable part are not reported as missing.
      assert.match(JSON.stringify(table(cut, 'conditions')), /not in the readable part/);
      const other = await tarWith([{ name: 'etc/hosts', content: 'x' }]);
      const none = await open('x.tar', other, 'ucp');
      assert.deepEqual(verdict(none), ['warning', 'Not a supported backup']);
    });
  });

  it('follows the actual format of the file, not the expected one', async () => {
    const consul = await open('other.tar', fixture(MIXED), 'ucp');
    assert.equal(consul.sheet.title, 'Consul snapshot');
    const swarm = await open('x.tar', await swarmArchive(await smallCluster()), 'ucp');
    assert.deepEqual(verdict(swarm), ['good', 'Verified']);
    assert.match(swarm.sheet.title, /Swarm/);
  });
});
