import js from "@eslint/js";

const globals = { __dirname: "readonly", console: "readonly", process: "readonly" };

export default [js.configs.recommended, { files: ["*.js"], languageOptions: { sourceType: "commonjs", globals } }];
