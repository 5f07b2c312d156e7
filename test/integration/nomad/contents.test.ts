import assert from 'node:assert/strict';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { RecordStat } from '../../../src/core/ports';
import { nomadFormat } from '../../../src/systems/nomad/format';
import { RecordType } from '../../../src/systems/nomad/snapshot/recordTypes';
import { startNomad, type RunningNomad } from '../../programs/nomad/server';
import { addBakery, nomadSnapshot } from '../../support/snapshots/nomad';
import { NomadSite } from './support/nomadSite';

describe('The contents of a Nomad backup', function () {
  this.timeout(300_000);
  let nomad: RunningNomad;
  let site: NomadSite;
  let id: string;

  async function output(...args: string[]): Promise<string> {
    const { out, err } = await site.cli.run(args);
    assert.doesNotMatch(out + err, new RegExp(`hush-|${nomad.token}`));
    return out + err;
  }

  before(async () => {
    // Only newer versions count the records in `inspect`. Unit tests read a stored snapshot of the oldest.
    nomad = await startNomad({ version: 'newest' });
    site = await NomadSite.make(nomad);
    await addBakery(nomad);
    ({ id } = (await site.backUp()).manifest);
  });

  after(() => Promise.all([nomad.stop(), site.remove()]));

  it("has the record types, counts and sizes that Nomad's own tool prints", async () => {
    // Each type has another size, so that swapped names show.
    const records = [...Object.values(RecordType), 65].map((type) => ({
      type,
      value: { a: 'xx'.repeat(type) },
    }));
    for (const bytes of [await nomad.snapshot(), await nomadSnapshot(records)]) {
      const file = join(site.folder, 'saved.snap');
      await writeFile(file, bytes);
      const { Stats } = JSON.parse(
        await nomad.cli(['operator', 'snapshot', 'inspect', '-json', file]),
      ) as { Stats: { Name: string; Count: number; Sum: number }[] };
      const checker = nomadFormat.checker();
      await checker.push(bytes);
      assert.deepEqual(
        (await checker.finish()).stats,
        Stats.map(({ Name, Count, Sum }): RecordStat => ({ name: Name, count: Count, sum: Sum })),
      );
    }
  });

  it('is shown and searched without its secrets', async () => {
    assert.match(await output('show', id, '--contents'), /Nomad snapshot[^]*JobSubmission/);
    assert.match(await output('ls', id, 'variable/bakery/oven/'), /door/);
    assert.match(await output('cat', id, 'job/bakery/oven'), /--say=\*{8}!/);
    assert.match(await output('find', id, 'oven:7'), /source\/bakery\/oven/);
    assert.match(
      await output('find', id, 'hush'),
      /^No matches.*\n.*compressed part \(job\/bakery/,
    );
  });

  it('differs from the cluster only after a change, and stores no secret beside the snapshot', async () => {
    await nomad.api('PUT', '/v1/operator/keyring/rotate?full=true');
    const { manifest } = await site.backUp();
    assert.match(await output('diff', id, manifest.id), /the same contents/);
    await nomad.until('a variable to be written', () =>
      nomad.api('PUT', '/v1/var/oven/door?namespace=bakery', { Items: { code: 'hush-new' } }),
    );
    assert.match(await output('diff', id, '--patch'), /variable\/bakery\/oven\/door[^]*masked/);
    for (const entry of await readdir(site.folder, { recursive: true, withFileTypes: true })) {
      if (!entry.isFile() || entry.name.endsWith('.snap')) continue;
      assert.doesNotMatch(await readFile(join(entry.parentPath, entry.name), 'latin1'), /hush-/);
    }
  });
});
