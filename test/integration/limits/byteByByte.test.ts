import assert from 'node:assert/strict';
import type { RequestListener } from 'node:http';
import * as z from 'zod';
import { temporaryFolder } from '../../programs/folders';
import { json, mockEngine, mockUpsun, request, signal } from './mockServers';

describe('A response that arrives byte by byte', () => {
  it('is read by the clients of platforms and engines', async () => {
    const value = ['größe', '日本語', ' '.repeat(20_000)];
    const respond: RequestListener = (_, response) => {
      for (const byte of json(value)) response.write(Buffer.of(byte));
      response.end();
    };
    const folder = await temporaryFolder('limits');
    const api = await (await mockUpsun(respond)).api();
    const { engine, server } = await mockEngine({ fault: undefined, folder: folder.path }, respond);
    try {
      assert.deepEqual(await api.get('/list', z.unknown(), request.purpose, signal), value);
      assert.deepEqual(await engine.json('/list', request), value);
    } finally {
      await Promise.all([api.close(), engine.close()]);
      server.close();
      await folder.remove();
    }
  });
});
