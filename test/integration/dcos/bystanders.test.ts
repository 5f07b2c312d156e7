import { startDcosMock } from '../../mocks/dcos/server';
import { everyPlatformOperation } from '../../support/bystanders/platform';

describe('The mock of DC/OS beside other backups', () => {
  everyPlatformOperation(async () => {
    const server = await startDcosMock();
    server.addBackup('of-a-colleague');
    const { user, password } = server.admin;
    return {
      entry: { system: 'dcos', address: server.address, user, password: { env: 'PASSWORD' } },
      env: { PASSWORD: password },
      record: () =>
        Promise.resolve({
          'group/marathon': JSON.stringify(server.groups),
          ...Object.fromEntries(server.backups.map(({ id }) => [`platform/${id}`, id])),
        }),
      write(value) {
        server.groups = { id: '/', apps: [{ id: `/${value}` }] };
      },
      stop: () => server.close(),
    };
  });
});
