import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import org.openapitools.client.ApiClient;

/**
 * Reads JSON into the models of a generated client, with that client's own mapper.
 *
 * <p>Each line of input has the name of a model, a tab, and JSON. Each answer is a line with "ok",
 * a tab, and what the model holds as JSON, or with "error", a tab, and a message.
 */
public final class GeneratedDriver {
  public static void main(String[] arguments) throws IOException, ClassNotFoundException {
    ObjectMapper mapper = new ApiClient().getObjectMapper();
    var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    var output = new PrintStream(System.out, true, StandardCharsets.UTF_8);
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      String[] fields = line.split("\t", 2);
      Class<?> model = Class.forName("org.openapitools.client.model." + fields[0]);
      try {
        output.println("ok\t" + mapper.writeValueAsString(mapper.readValue(fields[1], model)));
      } catch (JsonProcessingException failure) {
        output.println("error\t" + failure.getMessage().replace('\n', ' '));
      }
    }
  }
}
