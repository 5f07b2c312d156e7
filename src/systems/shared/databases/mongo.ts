import { shellScript, withoutComments } from '../../../text/script';
import type { DatabaseType } from './databaseType';
import { mongoScanner } from './mongoScanner';
import backup from './scripts/mongo/backup.sh';
import catalog from './scripts/mongo/catalog.script.js';
import common from './scripts/mongo/common.script.js';
import count from './scripts/mongo/count.script.js';
import describe from './scripts/mongo/describe.script.js';
import initiate from './scripts/mongo/initiate.script.js';
import functions from './scripts/mongo/mongo.sh';
import renameMember from './scripts/mongo/renameMember.script.js';
import validate from './scripts/mongo/validate.script.js';
import serverFunctions from './scripts/serverFunctions.sh';

const script = shellScript([serverFunctions, functions], {
  common_js: withoutComments(common, '//'),
  describe_js: withoutComments(describe, '//'),
  initiate_js: withoutComments(initiate, '//'),
  rename_member_js: withoutComments(renameMember, '//'),
  count_js: withoutComments(count, '//'),
  validate_js: withoutComments(validate, '//'),
});

export const mongo: DatabaseType = {
  id: 'mongodb',
  title: 'MongoDB',
  processes: ['mongod'],
  script,
  backupScript: shellScript([backup], { catalog_js: withoutComments(catalog, '//') }),
  hasLock: true,
  hasExactLock: true,
  scanner: mongoScanner,
};
