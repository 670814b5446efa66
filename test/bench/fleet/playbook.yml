# What `pulumi up` makes of a host, as people who know Ansible write it: no facts are gathered, one loop for all files.
- hosts: all
  gather_facts: false
  become: true
  tasks:
    - name: venv
      ansible.builtin.command:
        cmd: python3 -m venv --system-site-packages --without-pip /opt/ringrift-p2p/venv
        creates: /opt/ringrift-p2p/venv/bin/python

    - name: packages
      ansible.builtin.command: /opt/ringrift-p2p/venv/bin/python -c "import aiohttp, psutil, pydantic, yaml"
      changed_when: false
      check_mode: false

    - name: folders
      ansible.builtin.file:
        path: "{{ item }}"
        state: directory
        mode: "0755"
      loop: "{{ files | map('dirname') | unique }}"

    - name: files
      ansible.builtin.copy:
        src: "{{ contents }}{{ item }}"
        dest: "{{ item }}"
        mode: preserve
      loop: "{{ files | list }}"
      notify: restart

    - name: release
      ansible.builtin.file:
        src: "{{ release }}"
        dest: /opt/ringrift-p2p/current
        state: link
      notify: restart

    - name: firewall
      ansible.builtin.command: sh -c 'nft list table inet ringrift_p2p >/dev/null 2>&1 || /opt/ringrift-p2p/firewall/apply now'
      changed_when: false

    - name: forwarder and copier
      ansible.builtin.systemd_service:
        name: ringrift-p2p-{{ item }}
        enabled: true
        state: started
      loop: [forwarder, copier]

    # Before the service, so that no daemon starts twice.
    - name: handlers
      ansible.builtin.meta: flush_handlers

    - name: service
      ansible.builtin.systemd_service:
        name: ringrift-p2p-node
        enabled: true
        state: started

    - name: health
      ansible.builtin.uri:
        url: http://127.0.0.1:8770/health
        status_code: [200, 503]
      register: health
      until: health.status > 0
      retries: 120
      delay: 1
      when: not ansible_check_mode

  handlers:
    - name: restart
      ansible.builtin.systemd_service:
        name: ringrift-p2p-node
        state: restarted
        daemon_reload: true
      when: not waves

    # One task for the restart and its wait, so that `throttle` counts a host until it is healthy.
    - name: canary
      listen: restart
      ansible.builtin.shell: &restart |
        systemctl restart ringrift-p2p-node || exit 1
        for n in $(seq 600); do curl -s -o /dev/null http://127.0.0.1:8770/health && exit 0; sleep 0.2; done
        exit 1
      when: waves and wave == "canary"

    - name: voters
      listen: restart
      ansible.builtin.shell: *restart
      throttle: 1
      when: waves and wave == "voter"

    - name: workers
      listen: restart
      ansible.builtin.shell: *restart
      throttle: 8
      when: waves and wave == "worker"
