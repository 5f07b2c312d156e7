/** Follows the Dockerfiles of redis/docker-library-redis and valkey-io/valkey-container. */
import { BASE, PATH } from './base';
import type { Image, Layer } from './layers';

function imageOf(name: 'redis' | 'valkey', major: number, config: object): Image {
  const programs: Layer = {
    conda: { specs: [`${name}-server=${major}`], prefix: '/usr/local' },
    build: `
take usr/local bin/${name}-server bin/${name}-cli
# The programs that check files, and Valkey's links with the names of Redis.
for link in "$from"/bin/redis-* "$from"/bin/${name}-check-*; do
  case $link in *-benchmark | *-sentinel) continue ;; esac
  test ! -L "$link" || cp -Pf "$link" usr/local/bin
done
`,
  };
  const start: Layer = {
    scripts: { 'usr/local/bin/docker-entrypoint.sh': 'redis.sh' },
    build: `account ${name} /home/${name}; owned 755 data`,
  };
  return {
    layers: [BASE, programs, start],
    config: {
      Entrypoint: ['docker-entrypoint.sh'],
      Cmd: [`${name}-server`],
      Env: [`PATH=${PATH}`],
      WorkingDir: '/data',
      ExposedPorts: { '6379/tcp': {} },
      ...config,
    },
  };
}

/** The original declares no volume. */
export const REDIS = imageOf('redis', 8, {});

export const VALKEY = imageOf('valkey', 9, { Volumes: { '/data': {} } });
