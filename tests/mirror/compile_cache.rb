# frozen_string_literal: true

# Keeps the bytecode of the system's libraries, as Bootsnap does, because compiling Active Record
# takes half of each start. conftest.py makes every Ruby of the tests load this file.
module CompileCache
  FOLDER = File.expand_path("../../build/ruby-cache-#{RUBY_VERSION}-#{RUBY_PATCHLEVEL}", __dir__)

  # Ruby calls this for each file that it loads, and compiles the file itself after nil.
  def load_iseq(path)
    return unless path.start_with?('/usr/')

    cached = "#{FOLDER}/#{path.tr('/', '_')}-#{File.ctime(path).to_i}"
    return load_from_binary(File.binread(cached)) if File.exist?(cached)

    compile_file(path).tap { |code| CompileCache.store(cached, code.to_binary) }
  rescue StandardError, SyntaxError
    nil
  end

  def self.store(file, bytes)
    Dir.mkdir(FOLDER) unless Dir.exist?(FOLDER)
    draft = "#{file}.#{Process.pid}"
    File.binwrite(draft, bytes)
    File.rename(draft, file) # A parallel test finds a whole file, or none.
  end
end

RubyVM::InstructionSequence.singleton_class.prepend(CompileCache)
