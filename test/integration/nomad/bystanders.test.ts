import { dirname } from 'node:path';
import { listAt, objectAt, textAt } from '../../../src/systems/shared/jsonValues';
import { type RunningNomad, startNomad } from '../../programs/nomad/server';
import { everyOperation } from '../../support/bystanders/operations';
import { type Recording, textWithout } from '../../support/bystanders/watch';
import { entryFor } from '../../support/hashicorp/entry';

const NAMESPACES = ['default', 'other'];
const NAMES = ['shop', 'shop-old'];
/** These differ between equal definitions of a job. */
const BOOKKEEPING = ['Status', 'Stable', 'Version', 'SubmitTime', 'ModifyIndex', 'JobModifyIndex'];

async function record(nomad: RunningNomad): Promise<Recording> {
  const list = async (path: string) => listAt(await nomad.api('GET', path));
  const recording: Recording = {};
  for (const listed of await list('/v1/namespaces')) {
    const namespace = textAt(listed, 'Name');
    recording[`namespace/${namespace}`] = textWithout(listed, 'ModifyIndex');
    const query = `?namespace=${namespace}`;
    for (const id of (await list(`/v1/jobs${query}`)).map((job) => textAt(job, 'ID'))) {
      const job = await nomad.api('GET', `/v1/job/${id}${query}`);
      recording[`job/${namespace}/${id}`] = textWithout(job, ...BOOKKEEPING);
    }
    for (const path of (await list(`/v1/vars${query}`)).map((head) => textAt(head, 'Path'))) {
      const variable = await nomad.api('GET', `/v1/var/${path}${query}`);
      recording[`variable/${namespace}/${path}`] = JSON.stringify(objectAt(variable, 'Items'));
    }
  }
  return recording;
}

async function write(nomad: RunningNomad, value: string): Promise<void> {
  const Tasks = [{ Name: 'web', Driver: 'exec', Config: { command: 'true' } }];
  for (const Namespace of NAMESPACES)
    for (const ID of NAMES) {
      const Job = {
        ID,
        Namespace,
        Meta: { value },
        TaskGroups: [{ Name: 'web', Count: 0, Tasks }],
      };
      await nomad.api('POST', `/v1/jobs?namespace=${Namespace}`, { Job });
      await nomad.api('PUT', `/v1/var/${ID}?namespace=${Namespace}`, { Items: { value } });
    }
}

describe('Nomad beside other jobs, variables and namespaces', () => {
  everyOperation(
    async () => {
      const nomad = await startNomad();
      await nomad.api('POST', '/v1/namespace', { Name: 'other' });
      const { entry, env } = entryFor('nomad', nomad);
      return {
        entry,
        env: { ...env, PATH: `${dirname(nomad.program)}:${process.env['PATH']}` },
        record: () => record(nomad),
        write: (value) => write(nomad, value),
        stop: nomad.stop,
      };
    },
    {
      selection: ['job/default/shop', 'variable/default/shop'],
      undo: ['job/other/shop'],
      wholeRestore: [],
    },
  );
});
