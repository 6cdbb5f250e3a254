// Source: finds the primaries of the source, follows their changes of role, and names them to a
// ShardReader. There is one kind for each form of deployment.
//
// Threads   The loop's.
// Failure   It keeps asking, and trouble() says why it has no answer.
#pragma once

#include <memory>

#include "changes/questions.h"
#include "changes/shard_reader.h"
#include "client/deployment.h"

namespace banyan::changes {

class Source {
 public:
  struct Context {
    Env& env;
    ShardReader& reader;
    const client::Deployment& servers;
    // A reader of the commands of one primary gets all of them, whichever slots that has.
    bool wants_whole_stream;
    std::function<void(const std::string& text)> log;
  };

  virtual ~Source() = default;
  virtual std::string trouble() const = 0;
};

// Chooses one of the following kinds. Each calls ShardReader::begin() as soon as it knows the
// layout.
std::unique_ptr<Source> watch_source(const Source::Context& context);
std::unique_ptr<Source> watch_group(const Source::Context& context);
// If the URL is not that of a cluster, this follows only the shard of the named server, or that
// server as a group if it is in no cluster.
std::unique_ptr<Source> watch_cluster(const Source::Context& context);
std::unique_ptr<Source> watch_sharded_groups(const Source::Context& context);

}  // namespace banyan::changes
