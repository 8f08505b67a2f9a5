CREATE TABLE golden.wide (k int, c int, s int static, v text, PRIMARY KEY (k, c)) WITH compression = {'class': 'ZstdCompressor', 'chunk_length_in_kb': 4};
