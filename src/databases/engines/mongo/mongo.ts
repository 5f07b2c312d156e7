import { shellScript, withoutComments } from '../../../text/script';
import type { DatabaseType } from '../../databaseType';
import { mongoScanner } from './mongoScanner';
import backup from './backup.sh';
import catalog from './catalog.script.js';
import common from './common.script.js';
import count from './count.script.js';
import describe from './describe.script.js';
import initiate from './initiate.script.js';
import functions from './mongo.sh';
import renameMember from './renameMember.script.js';
import validate from './validate.script.js';
import serverFunctions from '../../scripts/serverFunctions.sh';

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
  dataFile: 'WiredTiger.lock',
  script,
  backupScript: shellScript([backup], { catalog_js: withoutComments(catalog, '//') }),
  hasLock: true,
  hasExactLock: true,
  scanner: mongoScanner,
};
