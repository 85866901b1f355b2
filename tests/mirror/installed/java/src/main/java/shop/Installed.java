package shop;

import com.google.gson.JsonPrimitive;
import org.jspecify.annotations.NullMarked;
import rollcall.mirror.Mirror;

/** Uses the library, and the two dependencies that only the library's POM names. */
@NullMarked
public final class Installed {
  private Installed() {}

  public static void main(String[] arguments) {
    String version = Mirror.class.getPackage().getImplementationVersion();
    System.out.println(new JsonPrimitive("Rollcall " + version));
  }
}
