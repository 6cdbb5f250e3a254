# Sidekiq with its defaults, as tests/lib/applications.py runs it. The worker loads this file.
require 'sidekiq'
require 'sidekiq/api'

class Record
  include Sidekiq::Worker

  def perform(number)
    File.write(ENV.fetch('RUNS_FILE'), "#{number}\n", mode: 'a')
  end
end

return unless $PROGRAM_NAME == __FILE__

# Jobs have no results, so this checks that the worker has registered itself with a heartbeat.
def check
  (1..5).each { |number| Record.perform_async(number) }
  1200.times do
    return if Sidekiq::ProcessSet.new(false).size == 1

    sleep 0.1
  end
  raise 'no worker has registered'
end

def produce
  $stdout.sync = true
  $stdin.each_line(chomp: true) do |line|
    Record.perform_async(Integer(line))
    puts "acknowledged #{line}"
  rescue StandardError => e
    puts "failed #{line} #{e.inspect}"
  end
end

ARGV.first == 'check' ? check : produce
