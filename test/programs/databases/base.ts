import type { Layer } from './layers';

export const PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

/** Only tools that the vendors' images have too. For example, most have no `ps`, `nc` or `wget`. */
const TOOLS =
  `[ awk base64 basename cat chgrp chmod chown cmp cp cut date dd df diff dirname du echo env expr false
  find grep gunzip gzip head hostname id ln ls md5sum mkdir mkfifo mktemp more mv nproc od paste printf pwd readlink
  realpath rm rmdir sed seq setsid sha1sum sha256sum sleep sort stat stty su sync tac tail tar tee test timeout touch tr
  true truncate tty uname uniq wc which whoami xargs xzcat yes zcat`.replaceAll('\n', '');

/** Stands in for `debian:trixie-slim`: its C library, dash as `sh`, and bash. The small tools are busybox. */
export const BASE: Layer = {
  debian: [
    ...['libc6', 'libc-bin', 'locales', 'libtinfo6', 'ncurses-base'],
    ...['dash', 'bash', 'busybox', 'gosu', 'libnss-wrapper'],
  ],
  scripts: { 'usr/local/lib/entrypoint.sh': 'shared.sh' },
  build: `
mkdir -p etc root run var/lib usr/bin usr/sbin usr/share usr/local/bin docker-entrypoint-initdb.d
mkdir -m 1777 tmp var/tmp
ln -s /run var/run
cp -a "$from"/usr/lib* usr
cp -a "$from"/usr/share/terminfo usr/share
for name in $(ls usr | grep -E '^(s?bin|lib)'); do ln -s usr/$name $name; done
for name in dash bash busybox getent locale; do cp "$from"/usr/bin/$name usr/bin; done
cp "$from"/usr/sbin/gosu usr/local/bin
ln -s dash usr/bin/sh
for name in ${TOOLS}; do ln -s busybox usr/bin/$name; done
lib=$(echo "$PWD"/usr/lib/*-linux-gnu)
rm -r "$lib"/gconv
I18NPATH="$from"/usr/share/i18n "$lib"/ld-linux* --library-path "$lib" "$from"/usr/bin/localedef \\
  -i en_US -f UTF-8 "$PWD"/usr/lib/locale/en_US.utf8
account app /
`,
};
