import { dirname } from 'node:path';
import { listAt, textAt } from '../../../src/systems/shared/jsonValues';
import { type RunningConsul, startConsul } from '../../programs/consul/server';
import { everyOperation } from '../../support/bystanders/operations';
import { type Recording, textWithout } from '../../support/bystanders/watch';
import { requestOk } from './support';

/** The first is selected. The others have similar names. */
const KEYS = ['app/config', 'app/config-old', 'app/config2/colour', 'App/config', 'other'];

async function record(consul: RunningConsul): Promise<Recording> {
  const list = async (path: string) => listAt(await requestOk(consul, 'GET', path));
  const describe = (object: unknown) => textWithout(object, 'CreateIndex', 'ModifyIndex');
  const recording: Recording = {};
  for (const pair of await list('/v1/kv/?recurse'))
    recording[`kv/${textAt(pair, 'Key')}`] = describe(pair);
  for (const entry of await list('/v1/config/service-defaults'))
    recording[`config/service-defaults/${textAt(entry, 'Name')}`] = describe(entry);
  for (const service of await list('/v1/catalog/service/web'))
    recording[`service/web/${textAt(service, 'Node')}/web`] = describe(service);
  for (const session of await list('/v1/session/list'))
    recording[`session/${textAt(session, 'ID')}`] = describe(session);
  return recording;
}

describe('Consul beside other keys, settings and services', () => {
  everyOperation(
    async () => {
      const consul = await startConsul();
      const put = (path: string, body: unknown) => requestOk(consul, 'PUT', path, body);
      await consul.waitForOwnNode();
      const session = textAt(await put('/v1/session/create', { Checks: [] }), 'ID');
      await put(`/v1/kv/leader?acquire=${session}`, 'me');
      return {
        entry: { system: 'consul', address: consul.address },
        env: { PATH: `${dirname(consul.program)}:${process.env['PATH']}` },
        record: () => record(consul),
        async write(value) {
          for (const key of KEYS) await put(`/v1/kv/${key}`, value);
          await put(`/v1/kv/added/${value}`, value);
          await put('/v1/config', { Kind: 'service-defaults', Name: 'web', ExternalSNI: value });
          const Service = { Service: 'web', Tags: [value] };
          await put('/v1/catalog/register', { Node: 'box', Address: '127.0.0.2', Service });
        },
        stop: consul.stop,
      };
    },
    {
      selection: ['kv/app/config'],
      undo: ['kv/app/config2/'],
      wholeRestore: [],
      settings: { encryption: ['manage', 'passphrase', 'prod', '--turn-on'] },
    },
  );
});
