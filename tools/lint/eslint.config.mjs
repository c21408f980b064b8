import js from '@eslint/js';
import globals from 'globals';
import typescript from 'typescript-eslint';

export default [
  { files: ['**/*.{js,mjs,cjs,jsx,ts,mts,cts,tsx}'], ...js.configs.recommended },
  ...typescript.configs.recommended.map((config) => ({
    ...config,
    files: ['**/*.{ts,mts,cts,tsx}'],
  })),
  { files: ['**/*.{ts,mts,cts,tsx}'], rules: typescript.configs.eslintRecommended.rules },
  {
    // Tests run on Node and pass functions to a browser. For TypeScript, tsc checks the names.
    languageOptions: { globals: { ...globals.nodeBuiltin, ...globals.browser } },
    linterOptions: { reportUnusedDisableDirectives: 'error' },
    rules: {
      eqeqeq: ['error', 'always', { null: 'ignore' }],
      'no-var': 'error',
      'prefer-const': 'error',
      // no-nested-ternary would miss a ?: inside a call or an element of a branch.
      'no-restricted-syntax': [
        'error',
        {
          selector: 'ConditionalExpression ConditionalExpression',
          message: 'nested ?: (use if statements)',
        },
        {
          selector:
            "AssignmentExpression[left.object.name='performance'][left.property.name='now']",
          message: 'performance.now is read-only in Node 18 (use Object.defineProperty)',
        },
        {
          selector:
            "MemberExpression[property.name='closeAllConnections'][object.type='CallExpression']",
          message: 'close() returns nothing in Node 18 (use two statements)',
        },
        {
          selector: 'CallExpression[callee.property.name=/^(with|toSorted|toReversed|toSpliced)$/]',
          message: 'arrays lack this method in Node 18 (change a copy)',
        },
      ],
    },
  },
  { files: ['**/*.cjs'], languageOptions: { globals: globals.node } },
];
