// Platform: writes the shell lines that reach, start and inspect the programs of a deployment.
//
// How it works  A node is a pod if its host name is that of one. It is a systemd unit if its
//               configuration file has the name that a package gives it. A node that has never
//               answered is taken to be set up like the others of its kind.
// Invariants    No line contains a password. redis-cli takes it from REDISCLI_AUTH. In a described
//               deployment it logs in as the internal user, who alone may give orders to Sentinels.
// Threads       None; pure functions.
#pragma once

#include "operations/finding.h"
#include "operations/survey.h"

namespace banyan::operations {

class Platform {
 public:
  explicit Platform(const Survey& survey);

  bool is_described() const { return is_described_; }  // banyan-deploy or the operator runs it
  bool is_kubernetes() const { return !resource_.empty(); }

  std::string cli(const std::string& address) const;  // redis-cli, connected to the node
  std::string log(const std::string& address) const;
  // These return an empty text if it is not known how the program is run.
  std::string restart(const std::string& address) const;
  std::string restart_proxy(const std::string& address) const;
  std::string kubectl(Bytes words) const;  // in the namespace of the deployment
  const std::string& resource() const { return resource_; }

  // Makes a remedy that uses cli() begin with the line that fetches the password, if there is one.
  void add_login(Remedy& remedy) const;
  Remedy send(std::string advice, std::vector<Order> orders) const;
  // Sends CONFIG SET with these names and values to each server, and makes it save them.
  Remedy set(std::string advice, const std::vector<std::string>& servers,
             const client::Words& settings) const;

 private:
  const Node* find(const std::string& address) const;
  std::string pod_of(const std::string& address) const;
  std::string unit_of(const std::string& address) const;

  const Survey& survey_;
  bool is_described_ = false;
  std::string space_, resource_;  // on Kubernetes
  std::string password_file_;     // of the internal user, on the machines
  std::string authority_;         // the file with which the servers check certificates
};

std::string on_machine_of(const std::string& address,
                          Bytes line);  // through ssh, unless it is this machine
std::string shell_word(Bytes word);

}  // namespace banyan::operations
