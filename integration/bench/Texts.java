import java.io.*;
import java.lang.management.ManagementFactory;
import java.nio.file.*;
import java.util.*;
import org.apache.lucene.analysis.Analyzer;
import org.apache.lucene.analysis.en.EnglishAnalyzer;
import org.apache.lucene.document.*;
import org.apache.lucene.index.*;
import org.apache.lucene.search.*;
import org.apache.lucene.store.*;
import org.apache.lucene.util.QueryBuilder;

/**
 * Ranks texts with Lucene. Usage: Texts FOLDER SECONDS TEXTS QUESTIONS...
 *
 * <p>The files have a text on each line. The index has one segment, no positions, and the line numbers as ids. The first line of the output
 * is its size in bytes. For each file of questions, a line gives the processor time of a search in microseconds. With 0 seconds, a line for
 * each question gives its best ten ids instead.
 */
public class Texts {
    static final Analyzer ANALYZER = new EnglishAnalyzer();

    static void index(Directory folder, Path texts) throws IOException {
        FieldType counted = new FieldType(TextField.TYPE_NOT_STORED);
        counted.setIndexOptions(IndexOptions.DOCS_AND_FREQS);
        try (IndexWriter writer = new IndexWriter(folder, new IndexWriterConfig(ANALYZER).setRAMBufferSizeMB(512))) {
            int id = 0;
            for (String text : Files.readAllLines(texts)) {
                writer.addDocument(List.of(new StringField("id", Integer.toString(id++), Field.Store.YES), new Field("body", text, counted)));
            }
            writer.forceMerge(1);
        }
    }

    static String best(IndexSearcher searcher, String question) throws IOException {
        Query query = new QueryBuilder(ANALYZER).createBooleanQuery("body", question);
        StoredFields stored = searcher.storedFields();
        StringJoiner ids = new StringJoiner(" ");
        for (ScoreDoc hit : searcher.search(query, new TopScoreDocCollectorManager(10, 10)).scoreDocs) ids.add(stored.document(hit.doc).get("id"));
        return ids.toString();
    }

    /** Counts only the searching thread, so that Java's compiler and collector are left out. */
    static double micros(IndexSearcher searcher, List<String> questions, int seconds) throws IOException {
        long began = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime(), took = 0, count = 0;
        for (; took < seconds * 1e9; took = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - began, count += questions.size()) {
            for (String question : questions) best(searcher, question);
        }
        return took / 1e3 / count;
    }

    public static void main(String[] args) throws IOException {
        Directory folder = FSDirectory.open(Path.of(args[0]));
        index(folder, Path.of(args[2]));
        long bytes = 0;
        for (String name : folder.listAll()) bytes += folder.fileLength(name);
        System.out.println(bytes);
        IndexSearcher searcher = new IndexSearcher(DirectoryReader.open(folder));
        int seconds = Integer.parseInt(args[1]);
        for (int i = 3; i < args.length; i++) {
            List<String> questions = Files.readAllLines(Path.of(args[i]));
            if (seconds == 0) {
                for (String question : questions) System.out.println(best(searcher, question));
                continue;
            }
            double least = Double.MAX_VALUE; // the first rounds warm Java up
            for (int round = 0; round < 6; round++) least = Math.min(least, micros(searcher, questions, seconds));
            System.out.println(least);
        }
    }
}
