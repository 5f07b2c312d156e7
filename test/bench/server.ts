import { startLaptop } from '../programs/server/laptop';
import { startServer } from '../programs/server/server';
import { configure, startShop } from '../support/machines/connectedServer';
import type { BenchRow } from './measure';

const ALLOWED_MS = 3_000;
const COMMANDS = {
  'Back up': ['backup', 'shop'],
  Restore: ['restore', 'shop', '--conflict', 'replace', '--no-safety-backup', '--yes'],
};

/** Compares commands on a laptop, with a round trip of 80 ms, with the same commands on the server. */
export async function bench(): Promise<BenchRow[]> {
  const laptop = await startLaptop();
  try {
    const server = await startServer(laptop, { docker: true });
    const { link } = server;
    const inShop = (script: string) => server.run(`docker exec shop-web-1 sh -c '${script}'`);
    await startShop(server);
    await configure(server, { shop: { system: 'docker' } });
    await laptop.run('init', '--server', server.address, '--yes');
    await server.run(
      'head -c 1000000000 /dev/urandom | docker exec -i shop-web-1 sh -c "cat > /files/data"; sync',
    );
    const rows: BenchRow[] = [];
    for (const [title, args] of Object.entries(COMMANDS)) {
      const timeOf = async (command: () => Promise<unknown>) => {
        if (title === 'Restore') await inShop('rm /files/data; echo lost > /files/data');
        const started = performance.now();
        await command();
        return performance.now() - started;
      };
      const floorValue = await timeOf(() => server.run(`cluster-backup ${args.join(' ')}`));
      Object.assign(link, { roundTripMs: 80, logins: 0, bytesToLaptop: 0 });
      const ours = (await timeOf(() => laptop.run(...args))) - ALLOWED_MS;
      const target = { floor: 'the target', atMost: 1 };
      rows.push(
        {
          what: `${title} 1 GB from a laptop, less 3 s`,
          floor: 'on the server',
          floorValue,
          ours,
          unit: 'ms',
          atMost: 1.1,
        },
        { what: 'its logins', ...target, floorValue: 1, ours: link.logins, unit: 'logins' },
        {
          what: 'sent to the laptop',
          ...target,
          floorValue: 1000,
          ours: link.bytesToLaptop / 1000,
          unit: 'kB',
        },
      );
    }
    return rows;
  } finally {
    await laptop.stop();
  }
}
