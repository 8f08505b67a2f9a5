import java.io.*;
import java.nio.charset.StandardCharsets;
import java.util.*;
import org.apache.lucene.analysis.*;
import org.apache.lucene.analysis.custom.CustomAnalyzer;
import org.apache.lucene.analysis.tokenattributes.CharTermAttribute;

/**
 * Prints Lucene's words for TestChainsAreLucenes. A line of the input is a text in hexadecimal UTF-8, or "=" and an analyzer. An analyzer is
 * a class, or steps such as "standard length,min,2,max,5".
 */
public class Words {
    static Analyzer analyzerOf(String text) throws Exception {
        if (text.endsWith("Analyzer")) return (Analyzer) Class.forName("org.apache.lucene.analysis." + text).getConstructor().newInstance();
        CustomAnalyzer.Builder builder = null;
        for (String step : text.split(" ")) {
            String[] parts = step.split(","), args = Arrays.copyOfRange(parts, 1, parts.length);
            builder = builder == null ? CustomAnalyzer.builder().withTokenizer(parts[0], args) : builder.addTokenFilter(parts[0], args);
        }
        return builder.build();
    }

    public static void main(String[] unused) throws Exception {
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in));
        Analyzer analyzer = null;
        try (PrintWriter out = new PrintWriter(System.out)) {
            for (String line; (line = in.readLine()) != null; ) {
                if (line.startsWith("=")) {
                    analyzer = analyzerOf(line.substring(1));
                    continue;
                }
                StringBuilder words = new StringBuilder();
                try (TokenStream stream = analyzer.tokenStream("", new String(HexFormat.of().parseHex(line), StandardCharsets.UTF_8))) {
                    CharTermAttribute word = stream.addAttribute(CharTermAttribute.class);
                    for (stream.reset(); stream.incrementToken(); ) {
                        if (word.length() > 0) words.append(word).append('|');
                    }
                    stream.end();
                }
                out.println(HexFormat.of().formatHex(words.toString().getBytes(StandardCharsets.UTF_8)));
            }
        }
    }
}
