import assert from 'node:assert/strict';
import { join } from 'node:path';
import { startConsul } from '../../programs/consul/server';
import { temporaryFolder } from '../../programs/folders';
import { readConsulState, fillConsul } from '../../support/random/consulState';
import { SeededRandom } from '../../support/random/seededRandom';
import { repeatText, seedsOf } from '../../support/random/rounds';
import { outputSchemas } from '../cli/support/outputSchemas';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { MASTER_TOKEN, requestOk } from './support';

/** A key that is written by itself gets new indexes, and no lock. */
function keysOf(state: Record<string, unknown>): string[] {
  return Object.entries(state).flatMap(([name, json]) =>
    name.startsWith('key ') ? String(json).replace(/,?"(\w+Index":\d+|Session":"[^"]*")/g, '') : [],
  );
}

describe('Consul: random clusters, backed up and restored to an empty one', function () {
  this.timeout(120_000);

  for (const seed of seedsOf(2)) {
    it(`have the same contents afterwards (seed ${seed})`, async () => {
      const folder = await temporaryFolder('consul-random');
      const options = {
        acl: { masterToken: MASTER_TOKEN },
        config: { connect: { enabled: true } },
      };
      const started = await Promise.allSettled([
        startConsul(options),
        startConsul({ ...options, config: { ...options.config, node_name: 'other' } }),
      ]);
      const servers = started.flatMap((start) =>
        start.status === 'fulfilled' ? [start.value] : [],
      );
      try {
        const [source, target] = servers;
        assert.ok(source && target, JSON.stringify(started));
        const draw = new SeededRandom(seed);
        await fillConsul(source, draw);
        const at = new CliWorkspace(join(folder.path, 'place'), {
          TOKEN: MASTER_TOKEN,
          PASS: 'a passphrase',
        });
        const encryption = draw.chance(0.5) ? { encryption: { passphrase: { env: 'PASS' } } } : {};
        const token = { env: 'TOKEN' };
        await at.configure({
          from: { system: 'consul', address: source.address, token, ...encryption },
          to: { system: 'consul', address: target.address, token, ...encryption },
        });
        const before = await readConsulState(source);
        const { id } = outputSchemas.create.parse(await at.json(['backup', 'from'])).backup
          .manifest;
        const args = ['restore', id, '--to', 'to', '--no-safety-backup', '--yes'];
        const { code, out, err } = await at.run(args);
        assert.equal(code, 0, `${repeatText(seed)}\n${out}${err}`);
        assert.deepEqual(await readConsulState(target), before, repeatText(seed));

        await requestOk(target, 'DELETE', '/v1/kv/?recurse');
        const ofKeys = await at.run(['restore', id, '--to', 'to', '--only', 'kv/', '--yes']);
        assert.equal(ofKeys.code, 0, `${repeatText(seed)}\n${ofKeys.out}${ofKeys.err}`);
        assert.deepEqual(keysOf(await readConsulState(target)), keysOf(before), repeatText(seed));
      } finally {
        await Promise.all(servers.map((server) => server.stop()));
        await folder.remove();
      }
    });
  }
});
